// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.CheckReturnValue;
import io.bowline.transport.Provisioning.Part;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The retention and replicas of a new topic, for {@link BrokerAdmin#ensure(TopicSpec,
 * TopicStorage)}. Immutable.
 *
 * <p>On Kafka, a new topic allows no unclean leader elections, which can lose confirmed messages.
 * With three replicas it also gets {@code min.insync.replicas=2}, so that one broker may fail.
 */
public final class TopicStorage {
  private final Optional<Duration> retention;
  private final Optional<Duration> deadLetterRetention;
  private final Optional<Integer> replicas;

  private TopicStorage(
      Optional<Duration> retention,
      Optional<Duration> deadLetterRetention,
      Optional<Integer> replicas) {
    this.retention = retention;
    this.deadLetterRetention = deadLetterRetention;
    this.replicas = replicas;
  }

  /** Leaves everything to the transport and the broker. */
  public static TopicStorage defaults() {
    return new TopicStorage(Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * Returns a copy whose messages are kept this long, whether they were read or not. Only Kafka
   * applies it; other brokers report it as a difference. The default is the broker's.
   *
   * @throws IllegalArgumentException if it is below 1 min
   */
  @CheckReturnValue
  public TopicStorage retention(Duration time) {
    return new TopicStorage(requireValidRetention(time), deadLetterRetention, replicas);
  }

  /** The requested retention; empty for the default. */
  public Optional<Duration> retention() {
    return retention;
  }

  /**
   * Returns a copy with this retention for the dead-letter topic. The default is no limit. Without
   * one, a replay or discard deletes the letters that are done with.
   *
   * @throws IllegalArgumentException if it is below 1 min
   */
  @CheckReturnValue
  public TopicStorage deadLetterRetention(Duration time) {
    return new TopicStorage(retention, requireValidRetention(time), replicas);
  }

  /**
   * Returns a copy with this many replicas, also of the dead-letter topic. Kafka refuses more than
   * it has brokers, RabbitMQ places at most one on each node, and RocketMQ reports it as a
   * difference. The default is 3, or as many as the cluster allows.
   *
   * @throws IllegalArgumentException unless it is from 1 to 32,767
   */
  @CheckReturnValue
  public TopicStorage replicas(int count) {
    if (count < 1 || count > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "A topic has 1 to 32,767 replicas, but " + count + " were requested");
    }
    return new TopicStorage(retention, deadLetterRetention, Optional.of(count));
  }

  /** The requested number of replicas; empty for the default. */
  public Optional<Integer> replicas() {
    return replicas;
  }

  private static Optional<Duration> requireValidRetention(Duration retention) {
    if (retention.compareTo(Duration.ofMinutes(1)) < 0) {
      throw new IllegalArgumentException(
          "A retention is at least 1 min, but it was " + retention + ": check its unit");
    }
    return Optional.of(retention);
  }

  void requireConsistentWith(TopicSpec topic) {
    if (deadLetterRetention.isPresent() && topic.deadLetters().isEmpty()) {
      throw new IllegalArgumentException(
          "Topic " + topic.topic() + " has a retention for dead letters: name their topic too");
    }
  }

  TopicStorage deadLetterStorage() {
    return new TopicStorage(deadLetterRetention, Optional.empty(), replicas);
  }

  /**
   * Adds the requested retention and replicas to the result as differences, for a transport that
   * cannot apply them.
   */
  Provisioning reportSettingsAsUnsupported(Provisioning result) {
    String of = " of topic " + result.topic();
    String why = "that this transport cannot set it for a topic: configure the broker";
    List<Part> parts = new ArrayList<>(result.parts());
    retention.ifPresent(time -> parts.add(Part.compared("retention" + of, time.toString(), why)));
    replicas.ifPresent(
        count -> parts.add(Part.compared("replication factor" + of, "" + count, why)));
    return new Provisioning(result.topic(), result.lanes(), parts);
  }
}
