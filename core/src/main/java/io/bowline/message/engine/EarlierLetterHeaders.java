// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static io.bowline.message.DeadLetterHeaders.DEATHS;
import static io.bowline.message.DeadLetterHeaders.EPOCH;
import static io.bowline.message.DeadLetterHeaders.LANE;
import static io.bowline.message.DeadLetterHeaders.NUMBER;
import static io.bowline.message.DeadLetterHeaders.POSITION;
import static io.bowline.message.DeadLetterHeaders.PREFIX;
import static io.bowline.message.DeadLetterHeaders.REPLAY_RUN;
import static io.bowline.message.DeadLetterHeaders.SOURCE;
import static io.bowline.message.DeadLetterHeaders.TOPIC;

import io.bowline.message.Received;
import io.bowline.message.Stamp;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The headers of a dead letter that a message already had when it failed, because it was a letter
 * itself or had copied one's headers. Its own letter keeps them under other names, and a replay
 * gives them back. Pure.
 */
public final class EarlierLetterHeaders {
  /** On a replayed message that got such headers back: the run of that replay. */
  public static final String RETURNED_BY = PREFIX + "returned-by";

  private static final String EARLIER = "earlier-";
  private static final String EARLIER_PREFIX = PREFIX + EARLIER;

  /** The most earlier failures whose headers a letter keeps. */
  private static final int MAX_FAILURES = 3;

  /** Leaves room for the longer name, below the limit of a header's name. */
  private static final int MAX_NAME_CHARS = 100;

  private static final String OLDEST_PREFIX = PREFIX + EARLIER.repeat(MAX_FAILURES);

  private EarlierLetterHeaders() {}

  /** The dead-letter headers of a failed message, under the names that its own letter uses. */
  public static Map<String, String> setAside(Map<String, String> ofMessage) {
    Map<String, String> renamed = new LinkedHashMap<>();
    ofMessage.forEach((name, value) -> {
      if (name.startsWith(PREFIX)
          && !name.startsWith(OLDEST_PREFIX)
          && !name.equals(RETURNED_BY)
          && name.length() <= MAX_NAME_CHARS) {
        renamed.put(earlierName(name), value);
      }
    });
    if (ofMessage.containsKey(TOPIC)) {
      renamed.put(earlierName(DEATHS), Integer.toString(deathCount(ofMessage)));
    }
    return renamed;
  }

  /** The dead-letter headers that a letter's message had in the topic to which it returns. */
  public static Map<String, String> restore(Map<String, String> ofLetter, String topic) {
    Map<String, String> restored = new LinkedHashMap<>();
    if (namesTopicOfFailure(ofLetter)) {
      ofLetter.forEach((name, value) -> {
        if (name.startsWith(EARLIER_PREFIX)) {
          restored.put(PREFIX + name.substring(EARLIER_PREFIX.length()), value);
        }
      });
    } else if (!topic.equals(ofLetter.get(TOPIC))) {
      // The second failure has overwritten all other headers of the first.
      restored.putAll(ofLetter);
      restored.keySet().retainAll(List.of(TOPIC, LANE, POSITION, SOURCE, EPOCH, NUMBER));
    }
    return restored;
  }

  /** How often a message was dead-lettered; an unreadable count is taken for one. */
  public static int deathCount(Map<String, String> headers) {
    return headers.containsKey(TOPIC) ? parseCount(headers.get(DEATHS)) : 0;
  }

  /**
   * Whether a letter's topic is the one on which its group failed. Versions up to 1.10.0 left the
   * topic of an earlier failure there.
   */
  public static boolean namesTopicOfFailure(Map<String, String> ofLetter) {
    int deaths = deathCount(ofLetter);
    return deaths <= 1 || Integer.toString(deaths - 1).equals(ofLetter.get(earlierName(DEATHS)));
  }

  /** The topic of the oldest failure that the headers record; null if they record none. */
  public static @Nullable String firstTopic(Map<String, String> headers) {
    String first = null;
    for (String name = TOPIC; headers.containsKey(name); name = earlierName(name)) {
      first = headers.get(name);
    }
    return first;
  }

  /**
   * Whether a replay has sent this message with its earlier headers, so that it is no dead letter
   * of the group that they name. A copy that merely inherited the header has another stamp or run.
   */
  public static boolean isReturnedMessage(Received message) {
    return hasMarkOfItsRun(message.headers()) && isOfReplay(message.stamp());
  }

  /** As {@link #isReturnedMessage(Received)}, for the headers of a message that is being sent. */
  public static boolean isReturnedMessage(Map<String, String> withStamp) {
    return hasMarkOfItsRun(withStamp)
        && isOfReplay(StampCodec.read(withStamp.getOrDefault(StampCodec.HEADER, "")));
  }

  private static boolean hasMarkOfItsRun(Map<String, String> headers) {
    String run = headers.get(RETURNED_BY);
    return run != null && run.equals(headers.get(REPLAY_RUN));
  }

  private static boolean isOfReplay(Optional<Stamp> stamp) {
    return stamp.map(Stamp::source).filter(ReplayGroups::isReplayGroup).isPresent();
  }

  private static String earlierName(String name) {
    return EARLIER_PREFIX + name.substring(PREFIX.length());
  }

  private static int parseCount(@Nullable String count) {
    try {
      return count == null ? 1 : Math.max(1, Integer.parseInt(count));
    } catch (NumberFormatException _) {
      return 1;
    }
  }
}
