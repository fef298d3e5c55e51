// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.GroupCopies;
import io.bowline.cli.repair.Operator;
import io.bowline.engine.Plural;
import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.Progress;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.Reconciliation;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.Sender;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * Runs the repair engine for the gaps of one group, on the console's stores. Each call reads the
 * broker and the stores anew. Thread-safe.
 *
 * @param gapStore the store that has the group's gaps
 */
record GroupGapJudge(
    LazyBrokerConnection broker,
    ConsoleStores stores,
    ConsoleStores.CachedStore gapStore,
    ConsoleTopicGroup group) {

  /** Judges the messages of some gaps; empty if no store has an inbox of the group. */
  Optional<List<CheckedGap>> judge(List<Gap> gaps) {
    return findInbox()
        .map(inbox ->
            gapStore
                .store()
                .gaps(saved -> {
                  Receiver beside = openReceiver(inbox);
                  Receiver receiver =
                      JdbcRepair.openReceiver(
                          inbox, saved, beside.retries(), group.topic(), group.groupName());
                  return Reconciliation.begin(
                          GroupCopies.connectionOf(broker.getOrConnect()),
                          receiver,
                          findSenders(),
                          Reconciliation.Options.UNATTENDED)
                      .judgeGaps(gaps, false);
                }));
  }

  /**
   * Judges one gap that is known to have an inbox.
   *
   * @throws IllegalStateException if it has none
   */
  CheckedGap judge(Gap gap) {
    return judge(List.of(gap))
        .orElseThrow(() -> new IllegalStateException("No store has an inbox of this group"))
        .get(0);
  }

  /** The lacking messages of a gap whose ids are accepted. */
  ResendSelection selectLacking(CheckedGap gap, Predicate<String> ids) {
    ResendSelection selection =
        new ResendSelection(openReceiver(findInbox().orElseThrow()).letters());
    gap.messages().stream()
        .filter(one -> ids.test(one.id()))
        .forEach(one -> selection.addIfLacking(one, false));
    return selection;
  }

  /** Resends to this group alone, and logs that. */
  Resender.Result resend(ResendSelection selection, Operator operator) {
    Resender.Result result =
        Resender.resend(
            broker.getOrConnect()::producer,
            group.topic(),
            group.groupName(),
            selection,
            Progress.NONE);
    operator.log(
        "resent %s to group %s of %s"
            .formatted(Plural.of(result.confirmed(), "message"), group.groupName(), group.topic()));
    return result;
  }

  /** Closes a gap whose messages have all taken effect, and logs that. */
  boolean closeIfSettled(CheckedGap gap, Operator operator) {
    boolean isClosed = gapStore.store().gaps(gap::closeIfSettled);
    if (isClosed) {
      operator.log("closed " + gap.gap() + ", of which nothing is lacking");
    }
    return isClosed;
  }

  /** The database of the gap store comes first, since several tenants may have the group. */
  private Optional<DataSource> findInbox() {
    return stores.all().stream()
        .filter(ConsoleStores.CachedStore::isSql)
        .sorted(Comparator.comparing(one -> one.index() != gapStore.index()))
        .map(one -> one.store().database())
        .filter(database -> openReceiver(database).effects().findCompleteSince().isPresent())
        .findFirst();
  }

  private Receiver openReceiver(DataSource database) {
    return JdbcRepair.openReceiver(database, group.topic(), group.groupName());
  }

  private List<Sender> findSenders() {
    return stores.all().stream()
        .filter(ConsoleStores.CachedStore::isSql)
        .flatMap(one -> JdbcRepair.findSenders(one.store().database(), group.topic()).stream())
        .toList();
  }
}
