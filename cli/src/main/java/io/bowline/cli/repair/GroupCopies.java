// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.Bowline;
import io.bowline.engine.Plural;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.Progress;
import io.bowline.repair.engine.RepairConditions;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.RepairRequest;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.Sender;
import io.bowline.transport.engine.Connected;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Sends copies of kept messages to one group, where the operator has chosen them and no comparison
 * has. Confined to one thread.
 */
public final class GroupCopies {
  private static final int IDS_PER_LOOKUP = 2_000;

  private final Bowline bowline;
  private final Sender sender;
  private final String topic;
  private final String group;

  private GroupCopies(Bowline bowline, Sender sender, String topic, String group) {
    this.bowline = bowline;
    this.sender = sender;
    this.topic = topic;
    this.group = group;
  }

  /**
   * Checks that copies would reach the group, and do no harm.
   *
   * @param gaps the group's gap store, if the command has it
   * @param receiver a database in which the group may have its tables; null if there is none
   * @throws RepairRefused for a compacted topic, another broker, a group that the broker does not
   *     know, or a version guard
   */
  public static GroupCopies open(
      Bowline bowline,
      Sender sender,
      String topic,
      String group,
      @Nullable GapStore gaps,
      @Nullable DataSource receiver) {
    RepairConditions.requireBroker(connectionOf(bowline), topic, group, gaps, List.of(sender));
    if (!bowline.admin().knowsGroup(topic, group)) {
      throw new RepairRefused(
          "The broker does not know group %s of topic %s: check the name, or start the group first"
              .formatted(group, topic));
    }
    if (receiver != null && JdbcRepair.hasVersionGuard(receiver, topic, group)) {
      throw new RepairRefused(
          ("Group %s has a version guard, which needs the key numbers that a copy for one group"
                  + " lacks. Resend on the command line with --all-groups instead")
              .formatted(group));
    }
    return new GroupCopies(bowline, sender, topic, group);
  }

  /** The connection with which the repair engine works. */
  public static Connected connectionOf(Bowline bowline) {
    return bowline.producer("bowline.repair").broker();
  }

  /**
   * Resends the kept messages with these ids.
   *
   * @param source of the producer that sent them; empty if that is not known
   */
  public Resender.Result resend(List<String> ids, String source, Operator operator) {
    ResendSelection selection = new ResendSelection(null);
    for (int at = 0; at < ids.size(); at += IDS_PER_LOOKUP) {
      for (Kept message :
          sender.kept().find(ids.subList(at, Math.min(ids.size(), at + IDS_PER_LOOKUP)))) {
        selection.add(sender, message, source);
      }
    }
    return resend(selection, operator);
  }

  /** Resends what was sent in a span, also if it is older than the group's inbox. */
  public Resender.Result backfill(Instant since, Instant until, Operator operator) {
    ResendSelection selection = new ResendSelection(null);
    sender
        .kept()
        .forEachPage(
            since.toEpochMilli(),
            until.toEpochMilli(),
            page -> {
              page.forEach(message -> selection.add(sender, message, ""));
              return !selection.isCut();
            });
    if (selection.isCut()) {
      throw new RepairRefused(
          "More than two million messages were sent in that time, so nothing is resent. Resend them"
              + " in parts, the oldest first, each with --since and --until");
    }
    return resend(selection, operator);
  }

  /**
   * Resends what a group has asked for. The sender's login need not be allowed to see that group.
   *
   * @throws RepairRefused for a compacted topic, or another broker than that of the senders
   */
  public static Resender.Result resendRequested(
      Bowline bowline, RepairRequest request, ResendSelection selection, Operator operator) {
    List<Sender> senders = selection.senders();
    String topic = request.topic();
    RepairConditions.requireBroker(connectionOf(bowline), topic, request.group(), null, senders);
    return new GroupCopies(bowline, senders.getFirst(), topic, request.group())
        .resend(selection, operator);
  }

  private Resender.Result resend(ResendSelection selection, Operator operator) {
    if (operator.dryRun() || selection.size() == 0) {
      return Resender.dryRun(selection);
    }
    Resender.Result result =
        Resender.resend(bowline::producer, topic, group, selection, Progress.NONE);
    operator.log(
        "resent %s of outbox %s to group %s of %s"
            .formatted(Plural.of(result.confirmed(), "message"), sender.outbox(), group, topic));
    return result;
  }

  /** The sentence that says how many keys get their copies out of order. */
  public static String describeOrder(Resender.Result result) {
    int keys = result.keysWithNewerMessages().size();
    return keys == 0
        ? "No key has had newer messages"
        : "Some copies arrive out of order, since %s had newer messages"
            .formatted(Plural.of(keys, "key has", "keys have"));
  }

  /** Why not all copies were sent; empty if they were. */
  public static Optional<String> describeFailure(Resender.Result result, boolean dryRun) {
    return dryRun || result.confirmed() == result.planned()
        ? Optional.empty()
        : Optional.of(
            "Only %d of %s were resent: %s"
                .formatted(
                    result.confirmed(),
                    Plural.of(result.planned(), "message"),
                    result.failure().orElse("the others are no longer kept")));
  }
}
