// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.GroupStarting;
import io.bowline.transport.HeaderCodec;
import io.bowline.transport.LanePausing;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.nio.charset.StandardCharsets;

/**
 * Looks up an optional capability of a transport or subscription, and returns a fallback if it has
 * none.
 */
public final class TransportCapabilityLookup {
  /** Stands in for a subscription that cannot pause lanes, and so reports a lane count of 0. */
  public static final LanePausing NO_PAUSING = () -> 0;

  public static final LossFacts DEFAULT_LOSS_FACTS = new LossFacts() {};

  public static final GroupStarting NO_GROUP_STARTING =
      (spec, _) -> {
        throw new TransportException(
            Verdict.REFUSED,
            "This transport cannot choose where group %s of topic %s starts: leave out fromNewest() and from(time)"
                .formatted(spec.group(), spec.topic()));
      };

  public static final HeaderCodec TEXT_HEADER_CODEC =
      new HeaderCodec() {
        @Override
        public byte[] encode(Object value) {
          return value.toString().getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public Object decode(byte[] encoded) {
          return new String(encoded, StandardCharsets.UTF_8);
        }
      };

  private TransportCapabilityLookup() {}

  public static LanePausing lanePausing(Subscription subscription) {
    return subscription.capability(LanePausing.class).orElse(NO_PAUSING);
  }

  public static LossFacts lossFacts(Subscription subscription) {
    return subscription.capability(LossFacts.class).orElse(DEFAULT_LOSS_FACTS);
  }

  public static GroupStarting groupStarting(Transport transport) {
    return transport.capability(GroupStarting.class).orElse(NO_GROUP_STARTING);
  }

  public static HeaderCodec headerCodec(Transport transport) {
    return transport.capability(HeaderCodec.class).orElse(TEXT_HEADER_CODEC);
  }
}
