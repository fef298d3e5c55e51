// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay;

import io.bowline.engine.Names;
import io.bowline.id.UuidV7Ids;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.engine.ReplayLimits;
import io.bowline.replay.engine.ReplayRun;
import io.bowline.replay.engine.Selection;
import io.bowline.transport.Connected;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses dead letters of a group to be sent back to their original topics. The effects on later
 * messages and other readers are in {@code docs/dead-letters.md}. Not thread-safe.
 */
public final class ReplayBuilder {
  /** The default {@link #maxReplays}: 3. */
  public static final int DEFAULT_MAX_REPLAYS = 3;

  /** The default {@link #quiet}: 10 s. */
  public static final Duration DEFAULT_QUIET = Duration.ofSeconds(10);

  /** The most dead letters that a dry run reads: 10,000. */
  public static final int MAX_DRY_RUN_LETTERS = 10_000;

  /**
   * The former name of a limit.
   *
   * @deprecated use {@link #MAX_DRY_RUN_LETTERS}
   */
  @Deprecated public static final int MOST_LOOKED = MAX_DRY_RUN_LETTERS;

  /** How long the first lane or letter may take, if that is longer than the quiet time: 30 s. */
  private static final Duration FIRST_SIGN = Duration.ofSeconds(30);

  private static final Logger log = LoggerFactory.getLogger(ReplayBuilder.class);

  private final Connected broker;
  private final String topic;
  private final String group;
  private @Nullable Predicate<Received> selected;
  private int limit = Integer.MAX_VALUE;
  private int maxReplays = DEFAULT_MAX_REPLAYS;
  private boolean dryRun;
  private Duration quiet = DEFAULT_QUIET;

  /**
   * A builder over an open transport; users get one from {@code Bowline.replay(topic, group)}.
   *
   * @param topic the topic of the dead letters
   * @param group the group whose dead letters are replayed
   * @throws IllegalArgumentException if topic or group is blank
   */
  public ReplayBuilder(Connected broker, String topic, String group) {
    this.broker = broker;
    this.topic = Names.required("dead-letter topic", topic);
    this.group = Names.required("group", group);
  }

  /**
   * The group that a replay uses for reading the dead letters of a group: {@code <group>.replay}.
   * On brokers where a group only receives messages that are sent after its creation, such as
   * RabbitMQ, create it together with the dead-letter topic: {@link TopicSpec#deadLetters} does.
   */
  public static String reader(String group) {
    return TopicSpec.replayGroup(group);
  }

  /** Selects all dead letters of the group. */
  public ReplayBuilder all() {
    return where(letter -> true);
  }

  /** Selects dead letters with these message ids. */
  public ReplayBuilder ids(Set<String> ids) {
    Set<String> wanted = Set.copyOf(ids);
    return where(letter -> wanted.contains(letter.id()));
  }

  /** Selects dead letters with this key. */
  public ReplayBuilder key(String key) {
    Objects.requireNonNull(key);
    return where(letter -> letter.key().filter(key::equals).isPresent());
  }

  /**
   * Selects dead letters that match; several conditions are combined with AND. The predicate
   * receives the dead letter with the headers of {@link DeadLetterHeaders}, on the replaying
   * thread; if it throws, the replay ends.
   */
  public ReplayBuilder where(Predicate<Received> choice) {
    Objects.requireNonNull(choice);
    selected = selected == null ? choice : selected.and(choice);
    return this;
  }

  /** Ends the replay after this many messages; unlimited by default. */
  public ReplayBuilder limit(int letters) {
    this.limit = positive("limit of letters", letters);
    return this;
  }

  /**
   * How often one message may be replayed in total, 3 times by default: after that it stays among
   * the dead letters. The header {@link DeadLetterHeaders#REPLAYS} counts it.
   */
  public ReplayBuilder maxReplays(int times) {
    this.maxReplays = positive("limit of replays", times);
    return this;
  }

  /**
   * Sends and acknowledges nothing, and reports what a replay would do. It checks at most {@value
   * #MAX_DRY_RUN_LETTERS} dead letters, and not more than the broker delivers at once.
   *
   * <p>On RabbitMQ it counts as a delivery of each dead letter. It is refused if their queue is
   * known to have a delivery limit below Bowline's own; a policy is known only with the property
   * {@code management}.
   */
  public ReplayBuilder dryRun() {
    this.dryRun = true;
    return this;
  }

  /** The replay ends when nothing new has arrived for this time; 10 s by default. */
  public ReplayBuilder quiet(Duration longest) {
    this.quiet = Objects.requireNonNull(longest);
    return this;
  }

  /**
   * Replays on the calling thread, and returns when all dead letters were seen or this time is
   * over; sends in flight then have 5 s more. An interrupt ends it in the same way. Dead letters
   * that were not reached stay, so a replay can be repeated at any time.
   *
   * <p>A replay that has written dead letters back and ends early also writes back the rest of
   * their lanes, so that each key keeps its order. That may exceed the timeout. It is given up,
   * with {@link ReplayReport.End#TROUBLE}, at a second interrupt, or after 30 s or the quiet time
   * without progress, whichever is longer.
   *
   * @throws IllegalStateException if nothing was chosen
   * @throws TransportException if the dead-letter topic does not exist or cannot be read, or if a
   *     {@linkplain #dryRun dry run} is refused
   */
  public ReplayReport run(Duration timeout) {
    if (selected == null) {
      throw new IllegalStateException(
          "Say which dead letters of " + topic + " to replay: all(), ids(…), key(…) or where(…)");
    }
    Selection selection =
        new Selection(UuidV7Ids.system().next(), topic, group, selected, maxReplays);
    Duration firstSign = quiet.compareTo(FIRST_SIGN) > 0 ? quiet : FIRST_SIGN;
    ReplayLimits limits = new ReplayLimits(limit, dryRun, quiet, firstSign, MAX_DRY_RUN_LETTERS);
    log.info("Replay {} of {} for {} started", selection.run(), topic, group);
    ReplayReport report = run(limits, selection, timeout);
    log.info(
        "Replay {} of {} for {} ended: {} {}",
        selection.run(),
        topic,
        group,
        report.end(),
        report.counts());
    return report;
  }

  private ReplayReport run(ReplayLimits limits, Selection selection, Duration timeout) {
    ReliableProducer producer =
        new ProducerBuilder(broker, reader(group)).window(10_000, 1L << 30).open();
    ReplayRun run;
    try {
      run = new ReplayRun(broker, limits, selection, producer);
    } catch (RuntimeException | Error unreadable) {
      producer.close();
      throw unreadable;
    }
    return run.run(timeout);
  }

  private static int positive(String what, int value) {
    if (value < 1) {
      throw new IllegalArgumentException("A " + what + " is at least 1, but it was " + value);
    }
    return value;
  }
}
