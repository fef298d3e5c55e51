// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.id.UuidV7Ids;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.FormerIdSuffix;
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
final class DeadLetterTransfer {
  private static final Duration NO_TIMEOUT = Duration.ofDays(365);

  /** The most letters that are recognised as copied; further ones may be copied twice. */
  private static final int MAX_FINGERPRINTS = 1_000_000;

  /** The most topics that are listed as keeping their dead letters on the old broker. */
  private static final int MAX_UNMOVED_TOPICS_LISTED = 100;

  /** A header that is left out of copies, since it refers to a queue of the old broker. */
  private static final String KEPT_FOR_HEADER = DeadLetterHeaders.PREFIX + "kept-for";

  private final BrokerMoveEndpoint oldBroker;
  private final BrokerMoveEndpoint newBroker;
  private final String deadLetterTopic;
  private final String group;
  private final Set<String> movingTopics;
  private final Set<String> unmovedOriginTopics = new TreeSet<>();
  private final Set<UUID> copiedFingerprints = new HashSet<>();

  /**
   * @param movingTopics the topics that are being moved to the new broker
   */
  DeadLetterTransfer(
      BrokerMoveEndpoint oldBroker,
      BrokerMoveEndpoint newBroker,
      String deadLetterTopic,
      String group,
      Set<String> movingTopics) {
    this.movingTopics = movingTopics;
    this.oldBroker = oldBroker;
    this.newBroker = newBroker;
    this.deadLetterTopic = deadLetterTopic;
    this.group = group;
  }

  String deadLetterTopic() {
    return deadLetterTopic;
  }

  String group() {
    return group;
  }

  /** The topics whose letters were seen and left on the old broker. */
  Set<String> unmovedOriginTopics() {
    return unmovedOriginTopics;
  }

  private boolean isOfMovingTopic(Received letter) {
    String origin = letter.headers().get(DeadLetterHeaders.TOPIC);
    return origin == null || movingTopics.contains(origin);
  }

  private boolean selectOrRecordUnmovedTopic(Received letter) {
    boolean moves = isOfMovingTopic(letter);
    if (!moves && unmovedOriginTopics.size() < MAX_UNMOVED_TOPICS_LISTED) {
      unmovedOriginTopics.add(letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, ""));
    }
    return moves;
  }

  /** Passes the letters on the old broker to a reader, and changes nothing. */
  DeadLetterSummary readFromOldBroker(Consumer<Received> reader) {
    return readOrRethrow(
        replayBuilderOn(oldBroker).where(this::selectOrRecordUnmovedTopic), reader);
  }

  /**
   * Reads dead letters, and rethrows an exception of the reader, which the replay would only note
   * in its summary.
   */
  private static DeadLetterSummary readOrRethrow(ReplayBuilder letters, Consumer<Received> reader) {
    List<RuntimeException> failures = new ArrayList<>();
    DeadLetterSummary summary =
        letters.read(
            NO_TIMEOUT,
            letter -> {
              try {
                reader.accept(letter);
              } catch (RuntimeException failure) {
                failures.add(failure);
                throw failure;
              }
            });
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    return summary;
  }

  private ReplayBuilder replayBuilderOn(BrokerMoveEndpoint broker) {
    return broker.bowline().replay(deadLetterTopic, group).join();
  }

  /**
   * Copies to the new broker those dead letters that can be read without changing the old broker.
   */
  void copyLetters(ReliableProducer producer) {
    newBroker
        .transport()
        .capability(LetterQueues.class)
        .ifPresent(queues -> queues.keepLetters(deadLetterTopic, group));
    boolean mayBeOne =
        oldBroker.identity().match(newBroker.identity()) == BrokerIdentity.MatchLevel.UNKNOWN;
    Set<UUID> stamped = new HashSet<>();
    String idBeforeLooks = UuidV7Ids.system().next();
    readOrRethrow(
        replayBuilderOn(newBroker).where(this::isOfMovingTopic),
        letter -> {
          rememberAsCopied(letter);
          if (mayBeOne && stamped.size() < MAX_FINGERPRINTS) {
            stamped.add(fingerprintWithStamp(letter));
          }
        });
    readFromOldBroker(letter -> {
      if (mayBeOne
          && (stamped.contains(fingerprintWithStamp(letter))
              || wasWrittenBackSince(idBeforeLooks, letter))) {
        throw new IllegalStateException(
            "%s and %s seem to be the same broker, since both have dead letter %s, and neither has a copy of it. A new host name needs no move"
                .formatted(oldBroker, newBroker, letter.id()));
      }
      copyLetter(letter, producer);
    });
  }

  /**
   * Whether the look at the new broker has written this letter back, which gave it another stamp.
   * The ids of runs are ordered by time.
   */
  private boolean wasWrittenBackSince(String id, Received letter) {
    return copiedFingerprints.contains(fingerprintOf(letter))
        && letter.headers().getOrDefault(DeadLetterHeaders.REPLAY_RUN, "").compareTo(id) > 0;
  }

  /**
   * Returns a fingerprint that differs between a letter and its copy, since the copy gets a stamp
   * of its own.
   */
  private static UUID fingerprintWithStamp(Received letter) {
    return UUID.nameUUIDFromBytes((fingerprintOf(letter) + " " + letter.stamp()).getBytes(UTF_8));
  }

  /**
   * Copies the remaining letters, and removes all copied ones from the old broker, so that no
   * replay sends them there.
   */
  long copyRestAndDiscardOriginals(ReliableProducer producer, String operatorName) {
    DeadLetterSummary left = readFromOldBroker(_ -> {});
    if (left.complete() && left.letters() == 0) {
      // No dead letter is left to move, and a discard would needlessly rewrite those that stay
      // on the old broker.
      return 0;
    }
    DiscardReport report =
        replayBuilderOn(oldBroker)
            .by(operatorName)
            .recordedIn(new UnchangedRecords())
            .where(letter -> {
              if (!selectOrRecordUnmovedTopic(letter)) {
                return false;
              }
              copyLetter(letter, producer);
              return true;
            })
            .discard(NO_TIMEOUT);
    if (!report.complete()) {
      throw new IllegalStateException(
          "Some dead letters of %s are still on %s: %s"
              .formatted(this, oldBroker, Objects.toString(report.trouble(), report.end().name())));
    }
    return report.discarded();
  }

  /** A letter that has moved is not discarded, and its record stays as it is. */
  private static final class UnchangedRecords implements DeadLetterRecords {
    @Override
    public void check(Received letter) {}

    @Override
    public void recordDiscard(Received letter) {}

    @Override
    public void recordCorrection(Received letter, Message corrected) {}
  }

  /** Copies one letter and waits for its confirm, so that no letter overtakes a refused one. */
  private void copyLetter(Received letter, ReliableProducer producer) {
    if (copiedFingerprints.contains(fingerprintOf(letter))) {
      return;
    }
    try {
      producer
          .send(
              FormerIdSuffix.copyWithIdsOfStamp(letter, deadLetterTopic)
                  .withoutHeaders(KEPT_FOR_HEADER::equals))
          .join();
    } catch (CompletionException failed) {
      Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
      throw new IllegalStateException(
          "Dead letter %s of group %s in %s was not copied to %s: %s. Fix the cause, or replay or discard that letter"
              .formatted(letter.id(), group, deadLetterTopic, newBroker, cause.getMessage()),
          cause);
    }
    rememberAsCopied(letter);
  }

  private void rememberAsCopied(Received letter) {
    if (copiedFingerprints.size() < MAX_FINGERPRINTS) {
      copiedFingerprints.add(fingerprintOf(letter));
    }
  }

  /**
   * Identifies a dead letter by more than its id: one message can fail several times, and other
   * clients may give two messages one id.
   */
  private static UUID fingerprintOf(Received letter) {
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
    return "group " + group + " in " + deadLetterTopic;
  }
}
