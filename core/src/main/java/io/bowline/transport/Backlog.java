// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The messages of a topic that a group has not acknowledged, as the broker counted them at one
 * moment. Immutable. Running members change the numbers at once, so two answers may differ, and the
 * lanes of one answer may be from slightly different moments. A broker may count a message a moment
 * after it confirmed it.
 *
 * @param topic the topic
 * @param group the group
 * @param messages the number of messages in all lanes
 * @param lanes the same by lane, with an entry for every lane; empty if the broker does not count
 *     by lane, as RocketMQ
 * @param quality how exact the numbers are
 * @param age how long ago the broker stored the oldest of them; empty if the broker does not report
 *     it, or there are none
 * @param heldBack why the broker does not deliver some of them now; empty if it does, or does not
 *     report it
 */
public record Backlog(
    String topic,
    String group,
    long messages,
    Map<Integer, Long> lanes,
    Quality quality,
    Optional<Duration> age,
    String heldBack) {

  /** Creates a backlog all of whose messages the broker is ready to deliver. */
  public Backlog(
      String topic,
      String group,
      long messages,
      Map<Integer, Long> lanes,
      Quality quality,
      Optional<Duration> age) {
    this(topic, group, messages, lanes, quality, age, "");
  }

  /** How exact a number of messages is. */
  public enum Quality {
    /** The number of messages is exact. */
    EXACT,
    /**
     * At most this many: the broker counts positions from the first unacknowledged message to the
     * last, including empty ones and messages acknowledged out of order. 0 is exact.
     */
    AT_MOST,
    /** At least this many: the broker does not count messages that members hold at the moment. */
    AT_LEAST,
    /** The number of messages is an estimate, which may be too high or too low. */
    ESTIMATE,
    /** Unknown. Brokers never answer this: what cannot be counted is an exception instead. */
    UNKNOWN
  }

  /**
   * Validates the numbers and the quality.
   *
   * @throws IllegalArgumentException if a number or the age is negative, the lanes, if there are
   *     any, do not add up to the messages, or the quality is UNKNOWN
   */
  public Backlog {
    lanes = Collections.unmodifiableMap(new TreeMap<>(lanes));
    long sum = lanes.values().stream().mapToLong(Long::longValue).sum();
    boolean negative = messages < 0 || lanes.values().stream().anyMatch(left -> left < 0);
    if (negative || age.filter(Duration::isNegative).isPresent()) {
      throw new IllegalArgumentException("A backlog is not negative: " + messages + " " + lanes);
    }
    if (quality == Quality.UNKNOWN) {
      throw new IllegalArgumentException(
          "A backlog of unknown quality is not allowed: " + messages);
    }
    if (!lanes.isEmpty() && sum != messages) {
      throw new IllegalArgumentException("Lanes " + lanes + " do not add up to " + messages);
    }
  }

  /** A backlog counted by lane; of no known age. */
  public static Backlog ofLanes(
      String topic, String group, Map<Integer, Long> lanes, Quality quality) {
    long sum = lanes.values().stream().mapToLong(Long::longValue).sum();
    return new Backlog(topic, group, sum, lanes, quality, Optional.empty());
  }

  /** A backlog that was not counted by lane; of no known age. */
  public static Backlog ofAll(String topic, String group, long messages, Quality quality) {
    return new Backlog(topic, group, messages, Map.of(), quality, Optional.empty());
  }

  /** A copy with the age of its oldest message. */
  public Backlog age(Duration oldest) {
    return new Backlog(topic, group, messages, lanes, quality, Optional.of(oldest), heldBack);
  }

  /** A copy with the reason why the broker holds back some of it. */
  public Backlog heldBack(String why) {
    return new Backlog(topic, group, messages, lanes, quality, age, why);
  }
}
