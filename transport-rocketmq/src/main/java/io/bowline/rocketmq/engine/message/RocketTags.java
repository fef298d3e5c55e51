// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TransportException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts tags and filters to RocketMQ's. */
public final class RocketTags {
  /**
   * The RocketMQ tag of messages that must pass every group's tag filter, such as replays. A header
   * keeps the sender's own tag.
   */
  static final String PASSES_ALL_FILTERS_TAG = "bowline-all";

  private RocketTags() {}

  /**
   * The tag to write, or null.
   *
   * @throws TransportException REFUSED if RocketMQ cannot carry it
   */
  static @Nullable String tagToWrite(Outgoing message) {
    if (message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR)) {
      return PASSES_ALL_FILTERS_TAG;
    }
    String tag = message.tag();
    if (tag == null) {
      return isReplayed(message) ? PASSES_ALL_FILTERS_TAG : null;
    }
    if (isAllowed(tag)) {
      return tag;
    }
    if (message.copiesTagHeader() || isTagInherited(message)) {
      return null; // the tag stays a header: a dead letter must not be refused for it
    }
    throw TransportException.ofMessage(
        "%s was not sent: RocketMQ allows no | and no control character in a tag, but it is '%s'; choose another"
            .formatted(message, LogSafeText.formatName(tag)),
        null);
  }

  /**
   * Whether a replay sends this message. The header of the replay run is no proof: a dead letter
   * that is written back, and a handler's copy, have it too.
   */
  private static boolean isReplayed(Outgoing message) {
    Map<String, String> headers = message.headers();
    return headers.containsKey(DeadLetterHeaders.REPLAY_RUN)
        && (!headers.containsKey(DeadLetterHeaders.TOPIC)
            || EarlierLetterHeaders.isReturnedMessage(headers))
        && StampCodec.read(headers.getOrDefault(StampCodec.HEADER, ""))
            .filter(stamp -> ReplayGroups.isReplayGroup(stamp.source()))
            .isPresent();
  }

  /** Whether a copy has its tag from the tag of its original, and not from a header. */
  static boolean isTagInherited(Outgoing message) {
    return message
            .raw()
            .filter(raw -> raw.properties().containsKey(RocketMessageConverter.TAG_PROPERTY))
            .isPresent()
        && !message.copiesTagHeader();
  }

  /**
   * Leaves a filter to the consumer if it names the type of a declared event, since the broker
   * would drop each such event that has no tag.
   */
  public static TagFilter withTypesInConsumer(TagFilter filter) {
    return filter.patterns().stream().anyMatch(DeclaredEvent::isKnownTypeName)
        ? filter.inConsumer()
        : filter;
  }

  /** Whether the broker applies a filter: its expressions have no wildcards. */
  public static boolean isAppliedByBroker(TagFilter filter) {
    return filter.atBroker() && filter.isExact();
  }

  public static String toFilterExpression(TagFilter filter) {
    return isAppliedByBroker(filter)
        ? String.join("||", filter.patterns()) + "||" + PASSES_ALL_FILTERS_TAG
        : "*";
  }

  private static boolean isAllowed(String tag) {
    return tag.chars().noneMatch(c -> c == '|' || Character.isISOControl(c));
  }
}
