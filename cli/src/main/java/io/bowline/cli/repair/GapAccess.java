// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.Bowline;
import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.Sender;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * What the changes of gaps work with. Thread-safe.
 *
 * @param broker connects at its first use; null for a change that needs none
 * @param gapStore has the gaps
 * @param stores those that may have the group's inbox, or an outbox
 */
public record GapAccess(@Nullable Supplier<Bowline> broker, Store gapStore, List<Store> stores) {
  /**
   * Reads a reported gap.
   *
   * @throws RepairRefused if it is closed or has changed
   */
  public Gap readGap(String topic, String group, String id) {
    return gapStore.gaps(saved -> ReportedGaps.chosen(saved, topic, group, List.of(id)).getFirst());
  }

  Bowline connect() {
    return Objects.requireNonNull(broker).get();
  }

  Gap readAgain(Gap gap) {
    return readGap(gap.topic(), gap.group(), ReportedGaps.id(gap));
  }

  /** Runs a step with the repair engine; empty if no store has an inbox of the group. */
  public <T> Optional<T> tryWithEngine(String topic, String group, Function<GroupRepair, T> step) {
    // The database of the gap store comes first, since several tenants may have the group.
    List<Store> all = Stream.concat(Stream.of(gapStore), stores.stream()).distinct().toList();
    for (DataSource database : Store.databasesOf(all)) {
      Receiver beside = JdbcRepair.openReceiver(database, topic, group);
      if (beside.effects().findCompleteSince().isPresent()) {
        List<Sender> senders = JdbcRepair.findSenders(Store.databasesOf(stores), topic);
        return Optional.of(
            gapStore.gaps(saved -> {
              Receiver receiver =
                  JdbcRepair.openReceiver(database, saved, beside.retries(), topic, group);
              return step.apply(new GroupRepair(connect()::producer, receiver, senders));
            }));
      }
    }
    return Optional.empty();
  }

  /** Judges a gap now, and runs a step with its verdicts. */
  <T> T withVerdicts(Gap gap, BiFunction<GroupRepair, CheckedGap, T> step) {
    return tryWithEngine(
            gap.topic(),
            gap.group(),
            repair -> step.apply(repair, repair.judgeGaps(List.of(gap)).getFirst()))
        .orElseThrow(() ->
            new RepairRefused(
                "No store has an inbox of group %s, so it is not known what it lacks. Name the outbox, to resend all messages of the gap"
                    .formatted(gap.group())));
  }
}
