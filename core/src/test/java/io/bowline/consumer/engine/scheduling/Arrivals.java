// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.ScriptedSubscription.Written;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Works for tests. */
public final class Arrivals {
  private Arrivals() {}

  public static InFlightMessage of(AssignedLaneState lane, @Nullable String key, int bytes) {
    return of(lane, key, bytes, _ -> {});
  }

  public static InFlightMessage of(
      AssignedLaneState lane, @Nullable String key, Consumer<InFlightMessage> finished) {
    return of(lane, key, 0, finished);
  }

  /** One with this message id in its stamp. */
  public static InFlightMessage stamped(AssignedLaneState lane, String id) {
    Map<String, String> headers =
        Map.of(StampCodec.HEADER, StampCodec.write(new Stamp(id, "shop", 1, null)));
    Written delivery = new Written(lane.lane, null, headers, new byte[0], "0");
    Origin origin = new Origin("orders", lane.lane, "0", "id");
    Received message = Received.of(origin, null, headers, delivery.body());
    return new InFlightMessage(delivery, lane, message, _ -> {});
  }

  private static InFlightMessage of(
      AssignedLaneState lane, @Nullable String key, int bytes, Consumer<InFlightMessage> finished) {
    Written delivery = new Written(lane.lane, key, Map.of(), new byte[bytes], "0");
    Origin origin = new Origin("orders", lane.lane, "0", "id");
    Received message = Received.of(origin, key, delivery.headers(), delivery.body());
    return new InFlightMessage(delivery, lane, message, finished::accept);
  }

  /** A call with this message alone, in a queue of its own. */
  public static HandlerInvocation call(InFlightMessage message) {
    return new HandlerInvocation(new KeyQueue(null, message.lane), message);
  }
}
