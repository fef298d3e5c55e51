// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.TagFilter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * A broker has replaced the routing key, so a message is dropped only if no tag of it is wanted.
 */
class PossibleTagMatcherTest {

  private static boolean passes(Map<String, String> headers, String earlierTags) {
    Map<String, String> properties =
        earlierTags.isEmpty()
            ? Map.of("routing-key", "retry")
            : Map.of("routing-key", "retry", "earlier-tags", earlierTags);
    Received.Source source =
        new Received.Source() {
          @Override
          public Received.Origin origin() {
            return new Received.Origin("orders", 0, "0", "id");
          }

          @Override
          public RawMessage raw() {
            return new RawMessage(Optional.empty(), List.of(), true, properties);
          }
        };
    return PossibleTagMatcher.anyPasses(
        TagFilter.of(List.of("paid")), Received.of(source, null, headers, new byte[0]));
  }

  private static Map<String, String> stamped(String tag, long digest) {
    Stamp stamp = new Stamp("id", "shop", 1, null, null, digest);
    return Map.of(Message.TAG, tag, StampCodec.HEADER, StampCodec.write(stamp));
  }

  @Test
  void aWantedOrUnknownEarlierTagPasses() {
    assertTrue(passes(Map.of(), "shipped\npaid"));
    assertTrue(passes(Map.of(), "#"));
    assertFalse(passes(Map.of(), "shipped"));
    assertFalse(passes(Map.of(), ""));
  }

  @Test
  void theHeaderCountsOnlyWithAStampOfThisMessage() {
    assertTrue(passes(stamped("paid", Stamp.NO_DIGEST), ""));
    assertFalse(passes(stamped("shipped", Stamp.NO_DIGEST), ""));
    assertFalse(passes(stamped("paid", 42), ""));
    assertFalse(passes(Map.of(Message.TAG, "paid"), ""));
  }
}
