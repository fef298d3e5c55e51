// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.GapStore;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LogInspection;
import io.bowline.transport.engine.QueueInspection;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the set-ups in which a comparison would conclude something wrong, or a resend would do
 * harm. Each method throws a {@link RepairRefused}.
 */
public final class RepairConditions {
  /** The advice for a group that cannot be compared. */
  public static final String OTHER_WAY =
      "To repair a loss without a comparison, see docs/operation/database-failures.md";

  /** The advice for a group whose inbox does not know the kept messages. */
  public static final String INBOX_CURE =
      "Give the group an inbox, with ids from the messages and not from a header. If it has"
          + " one, check that the store is its database; a group with a database for each tenant"
          + " cannot be compared. "
          + OTHER_WAY;

  private RepairConditions() {}

  /** Refuses what {@link GroupRepair#beginJudging} does. */
  static void requireComparable(Connected broker, Receiver receiver, List<Sender> senders) {
    requireGroup(receiver);
    requireBroker(broker, receiver.topic(), receiver.group(), receiver.gaps(), senders);
    requireAllMessages(broker, receiver.topic(), receiver.group());
  }

  /**
   * Refuses a compacted topic, and another broker than that of the group or of a sender.
   *
   * @param gaps the group's gap store, if it is at hand
   */
  public static void requireBroker(
      Connected broker, String topic, String group, @Nullable GapStore gaps, List<Sender> senders) {
    List<TopicBrokerPlacement> placements = new ArrayList<>();
    PlacementStore.of(gaps)
        .ifPresent(store -> placements.addAll(store.read(GroupOrOutbox.group(group, topic))));
    senders.forEach(sender -> placements.addAll(sender.placements().get()));
    placements.removeIf(one -> !one.topic().equals(topic) || one.state() == MoveState.ANYWHERE);
    if (!placements.isEmpty()) {
      BrokerIdentity.fetchFrom(broker).ifPresent(identity -> requireOn(identity, placements));
    }
    if (broker.transport().admin() instanceof LogInspection log
        && log.isCompacted(topic).value().orElse(false)) {
      throw new RepairRefused(
          ("Topic %s is compacted, so a message that a newer one has replaced would look lost, and"
                  + " its copy would replace the newer one. To repair a group, have it read the"
                  + " topic again, or send the present state of its keys anew")
              .formatted(topic));
    }
  }

  private static void requireOn(BrokerIdentity identity, List<TopicBrokerPlacement> placements) {
    for (TopicBrokerPlacement placement : placements) {
      if (!placement.isOn(identity)) {
        throw new RepairRefused(
            "The broker %s is another one than %s, on which %s has topic %s: check the address"
                .formatted(identity, placement.broker(), placement.owner(), placement.topic()));
      }
    }
  }

  /** Refuses an outbox that keeps nothing, and returns when its oldest kept message was sent. */
  public static long requireKeptMessages(Sender sender) {
    OptionalLong oldest = sender.kept().findOldestSentAt();
    if (oldest.isEmpty()) {
      throw new RepairRefused(
          ("Outbox %s has kept no sent message, so nothing can be compared. Have it keep them: by"
                  + " keepSent, in Spring by bowline.outbox.keep-sent, and for longer than it stays"
                  + " quiet. %s")
              .formatted(sender.outbox(), OTHER_WAY));
    }
    if (sender.numbers().findOldestRecordedAt().isEmpty()) {
      throw new RepairRefused(
          ("Outbox %s keeps its sent messages without their numbers. Create the table"
                  + " bowline_outbox_number, and give the service its rights, as"
                  + " docs/operation/stores.md says. %s")
              .formatted(sender.outbox(), OTHER_WAY));
    }
    return oldest.getAsLong();
  }

  /** Refuses a group that lacks an inbox or a gap store, which a misspelt name does too. */
  public static void requireGroup(Receiver receiver) {
    Effects effects = receiver.effects();
    boolean hasInbox = effects.findCompleteSince().isPresent();
    // A group that has had no message yet has no progress either.
    if (!hasProgress(receiver) && (!hasInbox || !effects.findFirst(0).isEmpty())) {
      throw new RepairRefused(
          ("The gap store has nothing for topic %s and group %s: check the names and the store. If"
                  + " they are right, the consumer logs at its start why it has none. Give it one"
                  + " in the database of its inbox, in Spring by bowline.listener.gap-store=true. A"
                  + " group that reads an existing queue of RabbitMQ saves no numbers. %s")
              .formatted(receiver.topic(), receiver.group(), OTHER_WAY));
    }
    if (hasInbox) {
      return;
    }
    throw new RepairRefused(
        receiver.hasVersionGuard().getAsBoolean()
            ? "Group %s has a version guard instead of an inbox, which does not record each message. %s"
                .formatted(receiver.group(), OTHER_WAY)
            : "The inbox has no row for topic %s and group %s, so nothing can be compared. %s"
                .formatted(receiver.topic(), receiver.group(), INBOX_CURE));
  }

  /** Refuses a group to which the broker gives only some messages, and does not say which. */
  private static void requireAllMessages(Connected broker, String topic, String group) {
    if (broker.transport().admin() instanceof QueueInspection queues
        && queues.isFilteredByBindings(topic, group)) {
      throw new RepairRefused(
          ("Group %s reads an existing queue, or one that is bound by tags, so a message of %s that"
                  + " its bindings leave out would look lost. %s")
              .formatted(group, topic, OTHER_WAY));
    }
  }

  private static boolean hasProgress(Receiver receiver) {
    try {
      return !receiver.gaps().read(receiver.topic(), receiver.group()).isEmpty();
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        throw new RepairRefused(
            "The gap store has nothing, since its tables are missing: check the store. In Spring, a"
                + " group gets one by bowline.listener.gap-store=true. "
                + unreadable.getMessage(),
            unreadable);
      }
      throw unreadable;
    }
  }
}
