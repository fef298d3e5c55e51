// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.repair.engine.MessageJudge.LaneCount;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.engine.BacklogCursorReader;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.engine.StoredIdReader;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LogInspection;
import io.bowline.transport.engine.QueueInspection;
import io.bowline.transport.engine.QueueInspection.QueueReport;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The messages that waited for a group at the broker or in its retry store. Confined to one thread.
 */
final class WaitingMessages {
  /** How long a read of the backlog may bring nothing before the broker counts as unreachable. */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

  /**
   * So few positions of a lane are read anyway: the group may never pass a transaction's marker.
   */
  private static final int MAX_POSITIONS_READ = 4;

  private final Receiver receiver;
  private final Progress progress;
  private final IdSet ids = new IdSet();

  /** The ready messages, if the broker only counts them. */
  private @Nullable Backlog counted;

  /** The group's positions, if they stand in for the ids of its backlog. */
  private @Nullable LogPositions positions;

  private List<QueueReport> reports = List.of();
  private final Set<Integer> emptyLanes = new HashSet<>();
  private boolean hasMembers;
  private long lastArrivalMillis;

  WaitingMessages(Receiver receiver, Progress progress) {
    this.receiver = receiver;
    this.progress = progress;
  }

  /** Looks up the group's positions in a log, and returns false if the ids must be read too. */
  boolean tryReadPositions(Connected broker, LogPositions followed, long now) {
    if (broker.transport().admin() instanceof LogInspection log) {
      var unread = log.findUnreadPositions(receiver.topic(), receiver.group());
      followed.update(unread, now);
      if (unread.values().stream().anyMatch(one -> one.end() - one.first() > MAX_POSITIONS_READ)) {
        positions = followed;
      }
    }
    return positions != null;
  }

  /** Whether a message that was sent at a time may be in a backlog that was not read. */
  boolean mayBeUnread(OptionalInt lane, long sentAt) {
    return positions != null && sentAt > positions.passedUntil(lane);
  }

  /**
   * Reads the group's backlog, or counts it where the broker shows it only to members.
   *
   * @param asksOwnMembers whether they say what they hold if the broker does not, which takes time
   */
  void readBroker(Connected broker, boolean asksOwnMembers) {
    BrokerAdmin admin = broker.transport().admin();
    String topic = receiver.topic();
    String group = receiver.group();
    Optional<BacklogCursor> browsed =
        admin instanceof LogInspection log
            ? Optional.of(log.browseBeyondOpenTransactions(topic, group))
            : admin.browse(topic, group);
    if (browsed.isPresent()) {
      try (BacklogCursor cursor = browsed.get()) {
        readBacklog(cursor, broker.machine().newClock());
      }
      return;
    }
    // A member that leaves during the count returns its messages to a lane that was counted.
    hasMembers = admin.holdsUncounted(topic, group);
    counted = admin.backlog(topic, group);
    hasMembers = hasMembers || admin.holdsUncounted(topic, group);
    if (admin instanceof QueueInspection queues) {
      reports = queues.reportQueues(topic, group).value().orElse(List.of());
      if (asksOwnMembers && reports.isEmpty()) {
        queues.ownMembers(topic, group).forEach(one -> emptyLanes.addAll(one.findEmptyLanes()));
      }
    }
  }

  private void readBacklog(BacklogCursor cursor, SteadyClock clock) {
    lastArrivalMillis = clock.millis();
    End end =
        BacklogCursorReader.read(
            cursor,
            () -> clock.millis() - lastArrivalMillis > MAX_SILENCE.toMillis(),
            delivery -> {
              lastArrivalMillis = clock.millis();
              addUnlessForOtherGroup(delivery.asReceived());
              return !ids.hasOverflowed();
            },
            done -> progress.show("Reading the backlog:", done, cursor.size()));
    if (end == End.TIMEOUT) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "Reading the backlog of %s for group %s: the broker sent nothing for %d s. Try again"
              .formatted(receiver.topic(), receiver.group(), MAX_SILENCE.toSeconds()));
    }
  }

  private void addUnlessForOtherGroup(Received message) {
    String address = message.headers().get(DeadLetterHeaders.REPLAY_FOR);
    if (address == null || address.startsWith(receiver.group() + " ")) {
      ids.add(message.id());
      message.formerId().ifPresent(ids::add);
    }
  }

  /** Reads the retry store, if there is one. It must be the last place that is read. */
  void readRetryStore() {
    RetryStore retries = receiver.retries();
    if (retries != null) {
      StoredIdReader.forEachId(retries.keys(receiver.topic(), receiver.group()), ids::add);
    }
  }

  boolean contains(String id) {
    return ids.contains(id);
  }

  /** Whether more messages wait than can be remembered. */
  boolean isIncomplete() {
    return ids.hasOverflowed();
  }

  /** Whether the broker reports what members hold, which it does some seconds late. */
  boolean hasReports() {
    return !reports.isEmpty();
  }

  /** The counts of a lane, or of all if it is not known; empty if the ids were read. */
  Optional<LaneCount> countOf(OptionalInt lane) {
    if (counted == null) {
      return Optional.empty();
    }
    int index = lane.orElse(-1);
    Long ready = counted.lanes().get(index);
    boolean isEmpty =
        ready == null
            ? !emptyLanes.isEmpty() && emptyLanes.containsAll(counted.lanes().keySet())
            : emptyLanes.contains(index);
    if (isEmpty) {
      return Optional.of(new LaneCount(0, false, null));
    }
    if (ready == null) {
      return Optional.of(new LaneCount(counted.messages(), hasMembers, sumOfReports()));
    }
    return Optional.of(
        new LaneCount(ready, hasMembers, index < reports.size() ? reports.get(index) : null));
  }

  private @Nullable QueueReport sumOfReports() {
    return reports.stream()
        .reduce((one, other) ->
            new QueueReport(
                one.isInService() && other.isInService(),
                sumIfKnown(one.messages(), other.messages()),
                sumIfKnown(one.held(), other.held())))
        .orElse(null);
  }

  private static long sumIfKnown(long one, long other) {
    return one < 0 || other < 0 ? -1 : one + other;
  }
}
