// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

import io.bowline.engine.LogSafeText;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Lost messages: numbers that did not arrive although a later message says that they were stored,
 * or messages that the broker is known to have removed.
 *
 * <p>A gap may include messages that were handled, if the broker lost them before the group's
 * progress was saved. Sending those again repeats their effect, unless the consumer has an inbox.
 *
 * <p>A loss of the second kind has a {@link #cause} and no producer. Its source is {@code broker:}
 * and the cause, as in {@code broker:retention}; its epoch identifies the incident; {@code from}
 * and {@code to} are 1 and the most messages that were lost, or both 0 if that is not known.
 *
 * @param chain the sequence of numbers
 * @param from the first missing number of the lane; 0 if the producer assigns none, and then {@code
 *     keys} has the one key and its numbers
 * @param to the last missing number of the lane; at least {@code from}
 * @param keys the keys with missing numbers in that range, if one member has received an earlier
 *     and a later message of theirs, with no restart in between; at most {@value #MAX_KEYS}
 * @param since when a later number arrived, or the loss at the broker was noticed
 * @param state what is known of them
 */
public record Gap(
    Chain chain, long from, long to, List<KeyNumbers> keys, Instant since, State state) {

  /** The most keys that a gap names. */
  public static final int MAX_KEYS = 16;

  private static final String BROKER_SOURCE_PREFIX = "broker:";

  /** Makes the list unmodifiable. */
  public Gap {
    keys = List.copyOf(keys);
  }

  /**
   * The sequence of numbers of one producer instance in one lane, as received by one group.
   *
   * @param topic the topic
   * @param group the group
   * @param source the stable name of the producer
   * @param epoch the producer instance
   * @param lane the lane
   */
  public record Chain(String topic, String group, String source, long epoch, int lane) {}

  /**
   * Missing numbers of one key.
   *
   * @param key the key
   * @param from the first missing one
   * @param to the last missing one
   */
  public record KeyNumbers(String key, long from, long to) {
    @Override
    public String toString() {
      return (key.isEmpty() ? "" : LogSafeText.escape(key) + ":") + formatRange(from, to);
    }
  }

  /** What is known of missing numbers. */
  public enum State {
    /** The messages may still arrive. The gap is not reported yet. */
    SUSPECT,
    /** The messages are missing. */
    GAP,
    /** The missing messages arrived later. */
    FILLED,
    /** The producer gave these sends up, and announced that too late. */
    VOIDED,
    /** Never reported by Bowline: dismiss a gap after its messages were sent again. */
    REPAIRED,
    /** Dismissed by an operator. */
    DISMISSED
  }

  /** Why messages are missing. */
  public enum Cause {
    /** Not known: the numbers of a producer did not arrive. */
    UNKNOWN,
    /** The broker's retention deleted the messages before the group had processed them. */
    RETENTION,
    /**
     * The broker's log was cut back, as by an unclean leader election or a restore. This gap, and
     * the missing numbers of its lane, may include messages that the group has handled.
     */
    TRUNCATION,
    /** The topic or queue of the messages was deleted. */
    DELETION,
    /** The broker removed the messages because they were delivered too often. */
    DELIVERY_LIMIT,
    /** The broker keeps the messages in a place that the group does not read. */
    STRANDED;

    /** The {@linkplain Gap#source() source} of gaps with this cause. */
    public String source() {
      return BROKER_SOURCE_PREFIX + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Why the messages are missing, if the broker has revealed that. */
  public Cause cause() {
    if (chain.source.startsWith(BROKER_SOURCE_PREFIX)) {
      for (Cause cause : Cause.values()) {
        if (cause.source().equals(chain.source)) {
          return cause;
        }
      }
    }
    return Cause.UNKNOWN;
  }

  /** The topic in which messages are missing. */
  public String topic() {
    return chain.topic;
  }

  /** The group that did not receive the messages. */
  public String group() {
    return chain.group;
  }

  /** The producer's stable name. */
  public String source() {
    return chain.source;
  }

  /** The producer instance. */
  public long epoch() {
    return chain.epoch;
  }

  /** The lane in which messages are missing. */
  public int lane() {
    return chain.lane;
  }

  /**
   * The key with missing numbers, if one is known; the first that was found, if there are several.
   */
  public Optional<String> key() {
    return keys.stream().map(KeyNumbers::key).findFirst();
  }

  /** Everything needed to search the log of the producer. */
  @Override
  public String toString() {
    if (cause() != Cause.UNKNOWN) {
      return "Gap[%s, topic=%s, group=%s, lane=%d, cause=%s, messages=%s, since=%s]"
          .formatted(
              state, chain.topic, chain.group, chain.lane, cause(), to == 0 ? "?" : to, since);
    }
    String named =
        keys.stream().map(KeyNumbers::toString).collect(Collectors.joining(",", ", keys=", ""));
    return "Gap["
        + state
        + ", topic="
        + LogSafeText.formatName(chain.topic)
        + ", group="
        + chain.group
        + ", source="
        + LogSafeText.formatName(chain.source)
        + ", epoch="
        + Long.toHexString(chain.epoch)
        + ", lane="
        + chain.lane
        + (from == 0 ? "" : ", missing=" + formatRange(from, to))
        + (keys.isEmpty() ? "" : named)
        + ", since="
        + since
        + "]";
  }

  private static String formatRange(long from, long to) {
    return to == from ? "" + from : from + ".." + to;
  }
}
