// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.message.Watermark;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Checks whether the groups of a topic have finished all messages on the old broker, and whether
 * more arrive. Watermarks do not count, since idle producers keep writing them.
 */
final class TopicDrainCheck {
  private static final Duration READ_WAIT = Duration.ofMillis(200);

  /** Something that the move waits for, and what the operator can do about it. */
  record Obstacle(String text, long messages) {}

  private final BrokerMoveEndpoint broker;
  private final TopicSpec spec;
  private final String topic;

  /**
   * The name of an extra group without members. Its backlog reveals new messages even if the
   * services' groups handle them at once.
   */
  private final String arrivalCountingGroup =
      BrokerMoveEndpoint.MOVE_PRODUCER_SOURCE + "." + UUID.randomUUID();

  private long arrivalsAtLastCheck;

  /** The groups whose queues were seen to have a message, and have had no member since. */
  private final Set<String> groupsWithUnreadMessages = new HashSet<>();

  /** The groups whose queues were seen empty and without members. */
  private final Set<String> emptiedGroups = new HashSet<>();

  private boolean emptiedQueueRefilled;

  TopicDrainCheck(BrokerMoveEndpoint broker, TopicSpec spec) {
    this.broker = broker;
    this.spec = spec;
    this.topic = spec.topic();
  }

  /**
   * Starts to watch the topic for new messages. It must be called before {@link #findNewArrivals}.
   */
  void watchArrivals() {
    if (broker.hasSharedLog()) {
      broker.setInitialGroupPosition(topic, arrivalCountingGroup, Optional.empty());
    }
  }

  /**
   * Returns an obstacle for each group that has not finished its messages.
   *
   * @param finalCheck whether empty queues are read too, since one without a leader is counted as
   *     empty
   */
  List<Obstacle> findUnfinishedGroups(boolean finalCheck) {
    return spec.groups().stream()
        .flatMap(group -> findObstacleOfGroup(group, finalCheck).stream())
        .toList();
  }

  /**
   * Returns how many messages wait for a group at most, or 0 if all are seen to be watermarks.
   * Changes nothing.
   */
  long countWaitingMessages(String group) {
    Backlog left = broker.admin().backlog(topic, group);
    return left.messages() > 0 && (!broker.hasSharedLog() || hasBacklogInLog(group, left))
        ? left.messages()
        : 0;
  }

  /** The groups that have messages, and are known to have no consumer. */
  List<Obstacle> findStoppedGroups() {
    return spec.groups().stream()
        .filter(group -> !broker.admin().hasMembers(topic, group).value().orElse(true))
        .flatMap(group ->
            findObstacleOfGroup(group, false).filter(left -> left.messages() > 0).stream()
                .map(left ->
                    new Obstacle(
                        "group %s of %s to finish, which has no consumer. Resume it if it is paused, start one with the old address, or give the group up with --skip-group"
                            .formatted(group, topic),
                        left.messages())))
        .toList();
  }

  private Optional<Obstacle> findObstacleOfGroup(String group, boolean finalCheck) {
    boolean held = broker.admin().holdsUncounted(topic, group);
    Backlog left = broker.admin().backlog(topic, group);
    held |= broker.admin().holdsUncounted(topic, group);
    if (held || left.messages() == 0) {
      groupsWithUnreadMessages.remove(group);
    }
    String who = "group " + group + " of " + topic;
    if (left.quality() == Backlog.Quality.ESTIMATE) {
      return Optional.of(
          new Obstacle(
              "%s, whose backlog the broker only estimates. Run bowline ensure and bowline backlog to see why, or check the group yourself and add --skip-group"
                  .formatted(who),
              0));
    }
    if (held && left.messages() == 0) {
      return Optional.of(
          new Obstacle(
              "the consumers of %s to leave, since the broker does not count what they hold. Those with a --store do that themselves; stop the others once they are idle"
                  .formatted(who),
              0));
    }
    boolean waits =
        broker.hasSharedLog()
            ? left.messages() > 0 && hasBacklogInLog(group, left)
            : held || ((finalCheck || left.messages() > 0) && drainWatermarksAndFindMessage(group));
    if (!waits && !broker.hasSharedLog()) {
      emptiedGroups.add(group);
    }
    return waits
        ? Optional.of(
            new Obstacle(
                who
                    + " to finish. Its consumers must run with the old address, and no sender may"
                    + " still use that",
                left.messages()))
        : Optional.empty();
  }

  private boolean hasBacklogInLog(String group, Backlog backlog) {
    return !backlog.heldBack().isEmpty() || hasMessageInLog(group, backlog);
  }

  private boolean hasMessageInLog(String group, Backlog counted) {
    try (BacklogCursor cursor = openCursor(group)) {
      while (!cursor.isAtEnd()) {
        if (!readNextMessages(cursor).isEmpty()) {
          return true;
        }
      }
      // Counted messages that the cursor does not show are in the broker's retry topics, unless
      // the group has finished them since the count.
      return cursor.size() < counted.messages() && !isEmptyNow(group);
    }
  }

  private boolean isEmptyNow(String group) {
    Backlog left = broker.admin().backlog(topic, group);
    return left.messages() == 0 && left.quality() != Backlog.Quality.ESTIMATE;
  }

  /**
   * Joins the group, removes the watermarks from its queues, and returns whether the group may
   * still have messages. Messages that are no watermarks return to their queues.
   */
  private boolean drainWatermarksAndFindMessage(String group) {
    if (groupsWithUnreadMessages.contains(group)) {
      return true;
    }
    int lanes = broker.transport().lanes(topic);
    try (Subscription member =
        broker
            .transport()
            .subscribe(new SubscriptionSpec(topic, group, lanes), new NoOpLaneListener())) {
      List<Delivery> next;
      do {
        next = member.poll(lanes, READ_WAIT);
        for (Delivery delivery : next) {
          if (!Watermark.is(delivery.asReceived())) {
            groupsWithUnreadMessages.add(group);
            emptiedQueueRefilled |= emptiedGroups.remove(group);
            return true;
          }
          member.accept(delivery);
        }
      } while (!next.isEmpty());
      if (member.readFailure().isPresent()) {
        return true;
      }
    }
    return broker.admin().backlog(topic, group).messages() > 0;
  }

  /**
   * Returns a reason for the move to wait if a message has arrived in the topic since the last
   * call.
   */
  Optional<Obstacle> findNewArrivals() {
    boolean arrived = emptiedQueueRefilled;
    emptiedQueueRefilled = false;
    if (broker.hasSharedLog()) {
      long before = arrivalsAtLastCheck;
      arrivalsAtLastCheck = 0;
      try (BacklogCursor cursor = openCursor(arrivalCountingGroup)) {
        while (!cursor.isAtEnd()) {
          arrivalsAtLastCheck += readNextMessages(cursor).size();
        }
      }
      arrived = arrivalsAtLastCheck != before;
    }
    return !arrived
        ? Optional.empty()
        : Optional.of(
            new Obstacle(
                "the senders of topic %s, which still gets messages on the old broker. Name the --store of each outbox, and stop senders without one or give them the new address"
                    .formatted(topic),
                0));
  }

  private BacklogCursor openCursor(String group) {
    return broker
        .admin()
        .browse(topic, group)
        .orElseThrow(() ->
            new IllegalStateException(
                "What group %s has left of topic %s cannot be read on %s"
                    .formatted(group, topic, broker)));
  }

  private static List<Delivery> readNextMessages(BacklogCursor cursor) {
    return cursor.next(READ_WAIT).stream().filter(one -> !Watermark.is(one.asReceived())).toList();
  }

  private static final class NoOpLaneListener implements LaneListener {
    @Override
    public void assigned(Set<Integer> lanes) {}

    @Override
    public void revoking(Set<Integer> lanes) {}

    @Override
    public void lost(Set<Integer> lanes) {}
  }
}
