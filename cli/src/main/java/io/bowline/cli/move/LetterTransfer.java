// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.transport.LetterQueues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Carries the dead letters of one group to the new broker, except those of topics that stay, which
 * can be replayed only where their topic is. A letter that is there already is not copied again,
 * and none is removed before its copy is confirmed.
 */
final class LetterTransfer {
  private static final Duration NO_LIMIT = Duration.ofDays(365);

  /** The most letters that are recognised as copied; further ones may be copied twice. */
  private static final int MAX_KNOWN = 1_000_000;

  /** The most topics that are named because their letters stay. */
  private static final int MAX_STAYING = 100;

  /** A header that is left out of copies, since it refers to a queue of the old broker. */
  private static final String KEPT_FOR = DeadLetterHeaders.PREFIX + "kept-for";

  private final Broker from;
  private final Broker to;
  private final String topic;
  private final String group;
  private final Set<String> origins;
  private final Set<String> staying = new TreeSet<>();
  private final Set<UUID> copied = new HashSet<>();

  /**
   * @param origins the topics that move
   */
  LetterTransfer(Broker from, Broker to, String topic, String group, Set<String> origins) {
    this.origins = origins;
    this.from = from;
    this.to = to;
    this.topic = topic;
    this.group = group;
  }

  String topic() {
    return topic;
  }

  String group() {
    return group;
  }

  /** The topics whose letters were seen and left on the old broker. */
  Set<String> staying() {
    return staying;
  }

  private boolean moves(Received letter) {
    String origin = letter.headers().get(DeadLetterHeaders.TOPIC);
    return origin == null || origins.contains(origin);
  }

  private boolean movesFromOld(Received letter) {
    boolean moves = moves(letter);
    if (!moves && staying.size() < MAX_STAYING) {
      staying.add(letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, ""));
    }
    return moves;
  }

  /** Passes the letters on the old broker to a reader, and changes nothing. */
  DeadLetterSummary read(Consumer<Received> reader) {
    return read(letters(from).where(this::movesFromOld), reader);
  }

  /**
   * Reads letters, and rethrows a failure of the reader, which the replay would turn into a remark.
   */
  private static DeadLetterSummary read(ReplayBuilder letters, Consumer<Received> reader) {
    List<RuntimeException> failures = new ArrayList<>();
    DeadLetterSummary summary =
        letters.read(
            NO_LIMIT,
            letter -> {
              try {
                reader.accept(letter);
              } catch (RuntimeException failure) {
                failures.add(failure);
                throw failure;
              }
            });
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
    return summary;
  }

  private ReplayBuilder letters(Broker on) {
    return on.bowline().replay(topic, group).join();
  }

  /** Copies what can be read without changing the old broker. */
  void copy(ReliableProducer producer) {
    to.transport()
        .capability(LetterQueues.class)
        .ifPresent(queues -> queues.keepLetters(topic, group));
    boolean mayBeOne = from.identity().match(to.identity()) == BrokerIdentity.Match.UNKNOWN;
    Set<UUID> stamped = new HashSet<>();
    read(
        letters(to).where(this::moves),
        letter -> {
          remember(letter);
          if (mayBeOne && stamped.size() < MAX_KNOWN) {
            stamped.add(withStamp(letter));
          }
        });
    read(
        letter -> {
          if (mayBeOne && stamped.contains(withStamp(letter))) {
            throw new IllegalStateException(
                "%s and %s seem to be the same broker, since both have dead letter %s, and neither has a copy of it. A new host name needs no move"
                    .formatted(from, to, letter.id()));
          }
          copy(letter, producer);
        });
  }

  /**
   * Returns a fingerprint that differs between a letter and its copy, since the copy gets a stamp
   * of its own.
   */
  private static UUID withStamp(Received letter) {
    return UUID.nameUUIDFromBytes((fingerprint(letter) + " " + letter.stamp()).getBytes(UTF_8));
  }

  /**
   * Copies the remaining letters, and removes all copied ones from the old broker, so that no
   * replay sends them there.
   */
  long finish(ReliableProducer producer, String who) {
    DeadLetterSummary left = read(letter -> {});
    if (left.complete() && left.letters() == 0) {
      return 0; // a discard would write the letters that stay back, for nothing
    }
    DiscardReport report =
        letters(from)
            .by(who)
            .where(
                letter -> {
                  if (!movesFromOld(letter)) {
                    return false;
                  }
                  copy(letter, producer);
                  return true;
                })
            .discard(NO_LIMIT);
    if (!report.complete()) {
      throw new IllegalStateException(
          "Some dead letters of %s are still on %s: %s"
              .formatted(this, from, Objects.toString(report.trouble(), report.end().name())));
    }
    return report.discarded();
  }

  /** Copies one letter and waits for its confirm, so that no letter overtakes a refused one. */
  private void copy(Received letter, ReliableProducer producer) {
    if (copied.contains(fingerprint(letter))) {
      return;
    }
    try {
      producer.send(Message.copyOf(letter, topic).withoutHeaders(KEPT_FOR::equals)).join();
    } catch (CompletionException failed) {
      Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
      throw new IllegalStateException(
          "Dead letter %s of group %s in %s was not copied to %s: %s. Fix the cause, or replay or discard that letter"
              .formatted(letter.id(), group, topic, to, cause.getMessage()),
          cause);
    }
    remember(letter);
  }

  private void remember(Received letter) {
    if (copied.size() < MAX_KNOWN) {
      copied.add(fingerprint(letter));
    }
  }

  /**
   * Identifies a dead letter by more than its id: one message can fail several times, and other
   * clients may give two messages one id.
   */
  private static UUID fingerprint(Received letter) {
    String facts =
        Stream.of(
                DeadLetterHeaders.AT,
                DeadLetterHeaders.TOPIC,
                DeadLetterHeaders.LANE,
                DeadLetterHeaders.POSITION)
            .map(name -> letter.headers().getOrDefault(name, ""))
            .collect(
                Collectors.joining(
                    "\n",
                    letter.id() + "\n" + letter.key() + "\n",
                    "\n" + UUID.nameUUIDFromBytes(letter.body())));
    return UUID.nameUUIDFromBytes(facts.getBytes(UTF_8));
  }

  @Override
  public String toString() {
    return "group " + group + " in " + topic;
  }
}
