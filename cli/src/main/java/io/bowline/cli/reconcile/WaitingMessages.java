// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.engine.BacklogCursorReader;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeoutException;

/**
 * The messages that waited for a group at the broker or in its retry store. Confined to one thread.
 */
final class WaitingMessages {
  /** How long a read of the backlog may bring nothing before the broker counts as unreachable. */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

  private final ReconcileRequest request;
  private final ProgressLine progress;
  private final IdSet ids = new IdSet();

  /** The ready messages by lane, if the broker only counts them. */
  private Map<Integer, Long> readyByLane = Map.of();

  private long readyInAllLanes;
  private boolean mayHoldUncounted;
  private long lastArrivalNanos;

  WaitingMessages(ReconcileRequest request, ProgressLine progress) {
    this.request = request;
    this.progress = progress;
  }

  /** Reads the group's backlog, or counts it where the broker shows it only to members. */
  void readBroker(BrokerAdmin admin) {
    String topic = request.topic();
    String group = request.group();
    Optional<BacklogCursor> browsed = admin.browse(topic, group);
    if (browsed.isPresent()) {
      try (BacklogCursor cursor = browsed.get()) {
        readBacklog(cursor);
      }
      return;
    }
    // A member that leaves during the count returns its messages to a lane that was counted.
    mayHoldUncounted = admin.holdsUncounted(topic, group);
    Backlog backlog = admin.backlog(topic, group);
    readyByLane = backlog.lanes();
    readyInAllLanes = backlog.messages();
    mayHoldUncounted =
        mayHoldUncounted
            || admin.holdsUncounted(topic, group)
            || !admin.areQueuesInService(topic, group).value().orElse(true);
  }

  private void readBacklog(BacklogCursor cursor) {
    lastArrivalNanos = System.nanoTime();
    End end =
        BacklogCursorReader.read(
            cursor,
            () -> System.nanoTime() - lastArrivalNanos > MAX_SILENCE.toNanos(),
            delivery -> {
              lastArrivalNanos = System.nanoTime();
              addUnlessForOtherGroup(delivery.asReceived());
              return !ids.hasOverflowed();
            },
            done -> progress.show("Reading the backlog:", done, cursor.size()));
    if (end == End.TIMEOUT) {
      throw new Unreachable(
          "Reading the backlog of %s for group %s: the broker sent nothing for %d s. Try again"
              .formatted(request.topic(), request.group(), MAX_SILENCE.toSeconds()),
          new TimeoutException());
    }
  }

  private void addUnlessForOtherGroup(Received message) {
    String address = message.headers().get(DeadLetterHeaders.REPLAY_FOR);
    if (address == null || address.startsWith(request.group() + " ")) {
      ids.add(message.id());
      message.formerId().ifPresent(ids::add);
    }
  }

  /** Reads the retry store, if the database has one. It must be the last place that is read. */
  void readRetryStore(Ledgers ledgers) {
    if (ledgers.inbox.hasRetryStore()) {
      JdbcMessageSearch.scan(
          ledgers.receiverDatabase(),
          MessagePlace.RETRYING,
          request.topic()::equals,
          match -> {
            if (match.found().holder().equals(request.group())) {
              ids.add(match.found().id());
            }
          },
          () -> progress.show("Reading the retry store:", ids.size(), 0));
    }
  }

  boolean contains(String id) {
    return ids.contains(id);
  }

  /** Whether a lane, or any if it is not known, has ready messages whose ids were not read. */
  boolean hasUnreadBacklog(OptionalInt lane) {
    long ready =
        lane.isPresent()
            ? readyByLane.getOrDefault(lane.getAsInt(), readyInAllLanes)
            : readyInAllLanes;
    return ready > 0 || ids.hasOverflowed();
  }

  /** Whether the broker may have a message of this lane that was not seen. */
  boolean mayHoldUnseen(OptionalInt lane) {
    return mayHoldUncounted || hasUnreadBacklog(lane);
  }

  Optional<SkippedCheck> unreadPart() {
    return ids.hasOverflowed()
        ? Optional.of(
            new SkippedCheck(
                "the backlog beyond its first " + LongList.CAPACITY + " messages",
                "run the command again when the group has caught up"))
        : Optional.empty();
  }
}
