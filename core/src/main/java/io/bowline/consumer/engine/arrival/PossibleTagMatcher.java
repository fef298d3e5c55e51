// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.transport.TagFilter;

/**
 * Applies a filter to each tag that a message may have been sent with. Where the tag is a routing
 * key, a shovel or the broker can replace it. The type stands in for a missing tag. Pure.
 */
final class PossibleTagMatcher {
  /** The property in which a transport lists the earlier tags of a message, one on each line. */
  private static final String EARLIER_TAGS_PROPERTY = "earlier-tags";

  private static final String UNKNOWN_TAG = "#";

  private PossibleTagMatcher() {}

  /**
   * Whether the message may pass the filter. Returns false only if its tag is known and unwanted.
   */
  static boolean anyPasses(TagFilter filter, Received message) {
    if (filter.passes(message.tag().or(message::type).orElse(null))) {
      return true;
    }
    // Other clients copy headers to new messages, so only a matching stamp vouches for the header.
    if (filter.passes(message.headers().get(Message.TAG))
        && message.stamp().isPresent()
        && !message.stampMismatched()) {
      return true;
    }
    String earlier = message.raw().properties().get(EARLIER_TAGS_PROPERTY);
    return earlier != null
        && earlier.lines().anyMatch(tag -> tag.equals(UNKNOWN_TAG) || filter.passes(tag));
  }
}
