// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.id.UuidV7Ids;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.repair.engine.MessageJudge.Presence;
import io.bowline.repair.engine.RecordedLetters.Fate;
import io.bowline.repair.engine.RecordedLetters.Letter;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.engine.DeadLetterCriteria;
import io.bowline.replay.engine.DeadLetterOperation;
import io.bowline.replay.engine.LetterRecordUpdater;
import io.bowline.replay.engine.ReplayLimits;
import io.bowline.replay.engine.ReplayRequest;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The letters of a group that wait at the broker. Each of their topics is read once, when it is
 * first needed. Confined to one thread.
 */
final class WaitingLetters {
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration QUIET_TIME = Duration.ofSeconds(10);
  private static final int MAX_UNACKNOWLEDGED = 10_000;

  private final Connected broker;
  private final Receiver receiver;
  private final boolean mayReceive;
  private final Map<String, Function<Letter, Presence>> presenceByTopic = new HashMap<>();
  private final Map<String, Boolean> hasUnrecordedListenerByTopic = new HashMap<>();
  private Optional<String> refusal = Optional.empty();

  /**
   * @param mayReceive whether it may receive from a queue to see its ids, and return the letters
   */
  WaitingLetters(Connected broker, Receiver receiver, boolean mayReceive) {
    this.broker = broker;
    this.receiver = receiver;
    this.mayReceive = mayReceive;
  }

  Presence presenceOf(Letter letter) {
    // A message that was shed without a topic is dropped on purpose.
    return letter.topic().isEmpty()
        ? Presence.PRESENT
        : presenceByTopic.computeIfAbsent(letter.topic(), this::readTopic).apply(letter);
  }

  Optional<String> refusal() {
    return refusal;
  }

  private Function<Letter, Presence> readTopic(String topic) {
    BrokerAdmin admin = broker.transport().admin();
    String reader = TopicSpec.replayGroup(receiver.group());
    try {
      Optional<BacklogCursor> browsed = admin.browse(topic, reader);
      if (browsed.isPresent()) {
        browsed.get().close();
        return readIds(topic);
      }
      boolean isBeingRead = admin.holdsUncounted(topic, reader);
      long waiting = admin.backlog(topic, reader).messages();
      isBeingRead = isBeingRead || admin.holdsUncounted(topic, reader);
      if (waiting == 0 && !isBeingRead) {
        boolean isInService = admin.areQueuesInService(topic, reader).value().orElse(true);
        return _ -> isInService ? Presence.ABSENT : Presence.UNKNOWN;
      }
      long expected = countOpenLetters(topic);
      if (mayReceive && !isBeingRead && waiting != expected) {
        return readIds(topic);
      }
      return _ -> waiting >= expected ? Presence.PRESENT : Presence.UNKNOWN;
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      noteRefusal(topic, failure.getMessage());
      return _ -> Presence.UNKNOWN;
    }
  }

  private void noteRefusal(String topic, @Nullable String cause) {
    refusal =
        Optional.of(
            ("Its dead letters cannot be read, so their loss goes unnoticed. Check that topic %s"
                    + " exists, and grant READ on it, and DESCRIBE on group %s. %s")
                .formatted(topic, TopicSpec.replayGroup(receiver.group()), cause));
  }

  private long countOpenLetters(String topic) {
    AtomicLong count = new AtomicLong();
    receiver
        .letters()
        .forEachPage(page -> {
          List<String> open =
              page.stream()
                  .filter(one -> one.fate() == Fate.OPEN && one.topic().equals(topic))
                  .map(Letter::inboxId)
                  .toList();
          count.addAndGet(open.size() - receiver.effects().find(open).size());
        });
    return count.get();
  }

  private Function<Letter, Presence> readIds(String topic) {
    BrokerAdmin admin = broker.transport().admin();
    List<String> origins = admin.spellings(receiver.topic());
    ReplayRequest request =
        new ReplayRequest(
            UuidV7Ids.system().next(),
            topic,
            receiver.group(),
            new ReplayRequest.Spellings(admin.spellings(topic), admin.spellings(receiver.group())),
            new DeadLetterCriteria(),
            1,
            ReplayRequest.ReplayAction.NONE);
    ReplayLimits limits =
        new ReplayLimits(
            Integer.MAX_VALUE,
            true,
            READ_TIMEOUT,
            QUIET_TIME,
            QUIET_TIME,
            MAX_UNACKNOWLEDGED,
            true,
            false);
    IdSet ids = new IdSet();
    DeadLetterSummary summary =
        new DeadLetterOperation(
                broker,
                request,
                limits,
                new LetterRecordUpdater(null, broker.state().letterRecords()),
                _ -> {})
            .read(letter -> {
              if (origins.contains(
                  letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, receiver.topic()))) {
                ids.add(letter.id());
                letter.formerId().ifPresent(ids::add);
              }
            });
    if (summary.end() == ReplayReport.End.TROUBLE) {
      noteRefusal(topic, summary.trouble());
    }
    Presence ifUnseen =
        summary.complete() && !ids.hasOverflowed() ? Presence.ABSENT : Presence.UNKNOWN;
    return letter ->
        ids.contains(letter.messageId()) || ids.contains(letter.inboxId())
            ? Presence.PRESENT
            : ifUnseen;
  }

  /** Whether a group may read the letter's topic that does not record what it has handled. */
  boolean mayBeHandledUnrecorded(Letter letter) {
    return hasUnrecordedListenerByTopic.computeIfAbsent(letter.topic(), this::findListener);
  }

  private boolean findListener(String topic) {
    BrokerAdmin admin = broker.transport().admin();
    try {
      return admin.groups(topic).stream()
          .map(admin::spellings)
          .anyMatch(names ->
              names.stream()
                  .noneMatch(name ->
                      ReplayGroups.isReplayGroup(name)
                          || receiver.effects().hasInbox(topic, name)));
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      if (refusal.isEmpty()) {
        refusal =
            Optional.of(
                "A dead letter is gone from topic %s, and it is not known whether a listener has handled it. Grant DESCRIBE on all groups. %s"
                    .formatted(topic, failure.getMessage()));
      }
      return true;
    }
  }
}
