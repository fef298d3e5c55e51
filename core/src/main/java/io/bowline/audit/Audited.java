// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Names;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A topic to be audited, and its use: the audit compares what is set here with the broker, and does
 * not check the rest. Immutable.
 *
 * @param topic its name
 * @param groups the groups that must receive every message
 * @param deadLetters their dead-letter topic
 * @param parking the topic for diverted messages
 * @param dedupeWindow how long processed messages are remembered
 * @param keepsSent how long an outbox keeps sent messages
 */
public record Audited(
    String topic,
    List<String> groups,
    Optional<String> deadLetters,
    Optional<String> parking,
    Optional<Duration> dedupeWindow,
    Optional<Duration> keepsSent) {

  /**
   * Checks the names.
   *
   * @throws IllegalArgumentException if one is blank
   */
  public Audited {
    Names.required("topic", topic);
    groups.forEach(group -> Names.required("group", group));
    groups = List.copyOf(groups);
    deadLetters.ifPresent(dead -> Names.required("dead-letter topic", dead));
    parking.ifPresent(parked -> Names.required("parking topic", parked));
  }

  /**
   * Describes a topic to audit by its name alone, without its groups, dead-letter topic or other
   * uses.
   */
  public static Audited topic(String topic) {
    return new Audited(
        topic, List.of(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /** Returns a copy whose audit also checks these consumer groups. The default is none. */
  @CheckReturnValue
  public Audited groups(String... groups) {
    return new Audited(topic, List.of(groups), deadLetters, parking, dedupeWindow, keepsSent);
  }

  /** Returns a copy whose audit also checks this dead-letter topic. The default is none. */
  @CheckReturnValue
  public Audited deadLetters(String topic) {
    return new Audited(this.topic, groups, Optional.of(topic), parking, dedupeWindow, keepsSent);
  }

  /**
   * Returns a copy whose audit also checks this topic, to which a consumer sheds messages. The
   * default is none.
   */
  @CheckReturnValue
  public Audited parking(String topic) {
    return new Audited(
        this.topic, groups, deadLetters, Optional.of(topic), dedupeWindow, keepsSent);
  }

  /**
   * Returns a copy for consumers that remember processed messages for this time. The audit compares
   * it with the topic's retention. The default is no such check.
   */
  @CheckReturnValue
  public Audited dedupeWindow(Duration dedupeRetention) {
    return new Audited(
        topic, groups, deadLetters, parking, Optional.of(dedupeRetention), keepsSent);
  }

  /**
   * Returns a copy for an outbox that keeps sent messages for this time. The audit compares it with
   * how long consumers remember them. The default is no such check.
   */
  @CheckReturnValue
  public Audited keepsSent(Duration sentRetention) {
    return new Audited(
        topic, groups, deadLetters, parking, dedupeWindow, Optional.of(sentRetention));
  }
}
