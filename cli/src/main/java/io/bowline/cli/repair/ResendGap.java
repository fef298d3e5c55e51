// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.Plural;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.GapResendHistory;
import io.bowline.gap.engine.GapResendHistory.Resend;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.Progress;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.Sender;
import io.bowline.transport.TransportException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of a gap again: those that the group's inbox lacks, or else all that a named
 * outbox has. Thread-safe.
 */
public record ResendGap(GapAccess access) {
  /**
   * What an operator asks for.
   *
   * @param source null to have the verdicts choose the messages
   * @param toAllGroups whether a relay of that source sends them, to every group
   * @param mayRepeat whether that source sends them although it has done so before
   */
  public record Request(
      Gap gap, @Nullable GapSource source, boolean toAllGroups, boolean mayRepeat) {}

  /**
   * The messages of a resend.
   *
   * @param ids no others are sent
   * @param notes what the operator should know, in sentences
   * @param coversGap false if some messages of the gap are known to be left out
   * @param earlier the last resend of the gap from a named outbox
   */
  public record Plan(
      Request request,
      List<String> ids,
      Resender.Result expected,
      List<String> notes,
      boolean coversGap,
      Optional<Resend> earlier) {}

  /** The warning for a gap that was resent before. */
  public static String describe(Resend earlier) {
    return (earlier.isComplete()
                ? "This gap was already resent at %s."
                : "This gap was already resent at %s, but not all of it, or that resend still"
                    + " runs.")
            .formatted(earlier.at())
        + " A group without an inbox processes each further copy.";
  }

  /**
   * Finds the messages, and changes nothing.
   *
   * @throws IllegalArgumentException if a named outbox does not have them
   * @throws RepairRefused if their copies would do harm, or would not reach the group
   */
  public Plan plan(Request request) {
    Gap gap = request.gap;
    GapSource source = request.source;
    if (source == null) {
      return access.withVerdicts(
          gap, (repair, checked) -> planByVerdicts(request, repair, checked));
    }
    Optional<Resend> earlier =
        access
            .gapStore()
            .gaps(saved ->
                GapResendHistory.read(saved, gap.topic(), gap.group()).findLastResend(gap));
    if (earlier.isPresent() && !request.mayRepeat) {
      return new Plan(
          request, List.of(), countOnly(0, 0), List.of(), earlier.get().isComplete(), earlier);
    }
    GapSource.Found found = source.find(gap, access);
    Resender.Result expected =
        request.toAllGroups
            ? countOnly(found.ids().size(), 0)
            : Resender.dryRun(selectHarmless(gap, source, found.ids()));
    return new Plan(request, found.ids(), expected, found.notes(), found.coversGap(), earlier);
  }

  private static Plan planByVerdicts(Request request, GroupRepair repair, CheckedGap checked) {
    ResendSelection selection = selectLacking(repair, checked, _ -> true);
    List<String> notes = new ArrayList<>();
    if (selection.behindBacklog() > 0) {
      notes.add(
          "Left out, since the group's backlog may have them: %s."
              .formatted(Plural.of(selection.behindBacklog(), "message")));
    }
    if (checked.state() == CheckedGap.State.UNEXPLAINED) {
      notes.add("The kept messages in these databases do not account for the whole gap.");
    }
    List<String> ids =
        checked.messages().stream()
            .filter(JudgedMessage::isLacking)
            .map(JudgedMessage::id)
            .toList();
    return new Plan(
        request, ids, Resender.dryRun(selection), notes, notes.isEmpty(), Optional.empty());
  }

  private static ResendSelection selectLacking(
      GroupRepair repair, CheckedGap checked, Predicate<String> ids) {
    ResendSelection selection = new ResendSelection(repair.receiver().letters());
    checked.messages().stream()
        .filter(one -> ids.test(one.id()))
        .forEach(one -> selection.addIfLacking(one, false));
    return selection;
  }

  private ResendSelection selectHarmless(Gap gap, GapSource source, List<String> ids) {
    Sender sender = source.openSender(gap);
    ResendSelection selection = new ResendSelection(null);
    return access
        .gapStore()
        .gaps(saved -> {
          toGroupOf(gap)
              .requireHarmless(sender, saved, Store.databasesOf(List.of(access.gapStore())));
          sender.numbers().requireWritable();
          selection.addAll(sender, ids, gap.cause() == Gap.Cause.UNKNOWN ? gap.source() : "");
          return selection;
        });
  }

  private ResendToGroup toGroupOf(Gap gap) {
    return new ResendToGroup(access.connect(), gap.topic(), gap.group());
  }

  private static Resender.Result countOnly(long planned, long confirmed) {
    return new Resender.Result(planned, confirmed, 0, Optional.empty(), List.of());
  }

  /**
   * Sends the planned messages, by verdicts only those that are still lacking, and logs that.
   *
   * @throws RepairRefused if the gap has changed, or somebody has resent it since the plan
   */
  public Resender.Result apply(Plan plan, String operator) {
    Gap gap = access.readAgain(plan.request.gap);
    GapSource source = plan.request.source;
    if (source == null) {
      Set<String> ids = Set.copyOf(plan.ids);
      return access.withVerdicts(
          gap,
          (repair, checked) ->
              repair.resend(
                  selectLacking(repair, checked, ids::contains), Progress.NONE, operator));
    }
    if (plan.ids.isEmpty()) {
      return plan.expected;
    }
    ResendSelection selection =
        plan.request.toAllGroups ? null : selectHarmless(gap, source, plan.ids);
    Resend begun = recordStart(gap, plan.earlier);
    Resender.Result sent;
    try {
      sent =
          selection == null
              ? countOnly(0, source.outbox().resendToAllGroups(gap.topic(), plan.ids, operator))
              : toGroupOf(gap).apply(selection, new Operator(operator, false));
    } catch (RepairRefused | TransportException beforeFirstCopy) { // a failed send is not thrown
      var _ = tryRecord(gap, Optional.of(begun), plan.earlier);
      throw beforeFirstCopy;
    }
    if (plan.coversGap && sent.confirmed() >= plan.expected.planned()) {
      var _ = tryRecord(gap, Optional.of(begun), Optional.of(new Resend(begun.at(), true)));
    }
    return new Resender.Result(
        Math.max(plan.expected.planned(), sent.confirmed()),
        sent.confirmed(),
        sent.purged(),
        sent.failure(),
        sent.keysWithNewerMessages());
  }

  /** Precedes the first copy, since a group without an inbox processes each copy that it gets. */
  private Resend recordStart(Gap gap, Optional<Resend> earlier) {
    long after = earlier.map(one -> one.at().toEpochMilli() + 1).orElse(0L);
    Resend begun =
        new Resend(Instant.ofEpochMilli(Math.max(after, Instant.now().toEpochMilli())), false);
    if (!tryRecord(gap, earlier, Optional.of(begun))) {
      throw new RepairRefused(
          "Another resend of this gap has begun since the dry run, so this one sends nothing. Look"
              + " at the gap again");
    }
    return begun;
  }

  private boolean tryRecord(Gap gap, Optional<Resend> expected, Optional<Resend> next) {
    return access
        .gapStore()
        .gaps(saved -> GapResendHistory.tryRecordResend(saved, gap, expected, next));
  }

  /** After a resend by verdicts: waits briefly for its effects, and then closes the gap. */
  public ChangeResult closeOnceSettled(Gap gap, String operator) {
    ChangeResult open =
        ChangeResult.of("The gap turns green when all its messages have taken effect.");
    ChangeResult closed = ChangeResult.of("Nothing of the gap is lacking now, so it is closed.");
    return ChangeResult.await(
        _ ->
            access.withVerdicts(
                gap,
                (repair, checked) ->
                    checked.state() == CheckedGap.State.LACKING
                        ? Optional.<ChangeResult>empty()
                        : Optional.of(repair.closeIfSettled(checked, operator) ? closed : open)),
        open);
  }
}
