// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.Resent;
import io.bowline.jdbc.SteppedSource;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Another process acts between two statements of a call, at each of its steps. */
final class OutboxRacesTest {
  private static final Duration LEASE = Duration.ofHours(1);

  private final DataSource database = TestDatabases.h2();

  OutboxRacesTest() {
    JdbcSchema.of(database).create();
  }

  @Test
  void aRenewalReturnsNoExpiredLaneThatAnotherRelayTakesMeanwhile() {
    for (int step = 0; ; step++) {
      String name = "outbox-" + step;
      JdbcOutbox outbox = JdbcOutbox.in(database, name);
      outbox.take("late", 1, LEASE);
      new JdbcTransactionRunner(database)
          .run(
              "A test",
              t -> t.update("update bowline_outbox_lane set free_at = 1 where outbox = ?", name));
      List<LaneLease> leases = new ArrayList<>();
      SteppedSource slow =
          new SteppedSource(database, step, _ -> leases.addAll(outbox.take("other", 1, LEASE)));

      leases.addAll(JdbcOutbox.in(slow.source(), name).beat("late", LEASE).mine());

      assertEquals(
          leases.size(), leases.stream().map(LaneLease::lane).distinct().count(), leases::toString);
      if (!slow.wasReached()) {
        return;
      }
    }
  }

  @ParameterizedTest(name = "the first has a number: {0}")
  @ValueSource(booleans = {true, false})
  void aMessageThatIsAppendedAndReadDuringAnUnparkingFollowsTheOthers(boolean numbered)
      throws Exception {
    for (int step = 0; ; step++) {
      String name = "outbox-" + step;
      JdbcOutbox outbox = JdbcOutbox.in(database, name).keySequences(name);
      List<String> ids =
          new ArrayList<>(
              List.of(
                  append(numbered ? outbox : JdbcOutbox.in(database, name).withoutKeyOrder()),
                  append(outbox)));
      LaneLease lane =
          outbox.take("relay", outbox.lanes(), LEASE).get(Lanes.of(name, outbox.lanes()));
      assertTrue(outbox.park(lane, read(outbox, lane).getFirst(), "a test"));
      assertEquals(List.of(), read(outbox, lane));
      SteppedSource slow =
          new SteppedSource(
              database,
              step,
              _ -> {
                if (isFree("bowline_key_sequence where key_name = ?", name)) {
                  ids.add(append(outbox));
                }
                if (isFree(
                    "bowline_outbox_lane where outbox = ? and lane = ?", name, lane.lane())) {
                  read(outbox, lane);
                }
              });

      assertTrue(
          JdbcOutbox.in(slow.source(), name)
              .keySequences(name)
              .unpark(outbox.parked(1).getFirst().token()));

      List<OutboxRow> rows = read(outbox, lane);
      assertEquals(ids, rows.stream().map(row -> row.message().id().orElseThrow()).toList());
      assertEquals(
          LongStream.rangeClosed(1, ids.size()).boxed().toList(),
          rows.stream().map(OutboxRow::number).toList());
      if (!slow.wasReached()) {
        return;
      }
    }
  }

  @Test
  void aMessageThatIsDroppedDuringAnUnparkingIsEitherDroppedOrRead() throws Exception {
    for (int step = 0; ; step++) {
      String name = "outbox-" + step;
      JdbcOutbox outbox = JdbcOutbox.in(database, name);
      String id = append(outbox);
      LaneLease lane =
          outbox.take("relay", outbox.lanes(), LEASE).get(Lanes.of(name, outbox.lanes()));
      assertTrue(outbox.park(lane, read(outbox, lane).getFirst(), "a test"));
      String token = outbox.parked(1).getFirst().token();
      List<OutboxRow> read = new ArrayList<>();
      SteppedSource slow =
          new SteppedSource(
              database,
              step,
              _ -> {
                if (isFree(
                    "bowline_outbox_lane where outbox = ? and lane = ?", name, lane.lane())) {
                  outbox.unpark(token);
                  read.addAll(read(outbox, lane));
                }
              });

      boolean dropped = JdbcOutbox.in(slow.source(), name).drop(token, id, "a test");

      assertEquals(dropped ? 0 : 1, read.size(), "at step " + step);
      if (!slow.wasReached()) {
        return;
      }
    }
  }

  @Test
  void aMessageThatARelayDeletesDuringItsResendIsFound() throws Exception {
    for (int step = 0; ; step++) {
      String name = "outbox-" + step;
      JdbcOutbox outbox = JdbcOutbox.in(database, name).keepSent(LEASE);
      List<String> ids = List.of(append(outbox));
      LaneLease lane =
          outbox.take("relay", outbox.lanes(), LEASE).get(Lanes.of(name, outbox.lanes()));
      List<OutboxRow> row = List.of(read(outbox, lane).getFirst());
      SteppedSource slow = new SteppedSource(database, step, _ -> deleteRows(outbox, lane, row));

      Resent<String> result = JdbcOutbox.in(slow.source(), name).keepSent(LEASE).sent().resend(ids);

      if (!slow.wasReached()) {
        return;
      }
      assertEquals(1, result.resent().size() + result.waiting().size(), result::toString);
      assertEquals(result.resent().size(), outbox.pending().rows());
    }
  }

  /** The key is the name of the outbox. */
  private static String append(JdbcOutbox outbox) throws Exception {
    Message message = Message.to("beans").key(outbox.name());
    return outbox.inTransaction(connection -> outbox.append(connection, message));
  }

  private static List<OutboxRow> read(JdbcOutbox outbox, LaneLease lane) {
    return readLane(outbox, lane, 10, Long.MAX_VALUE);
  }

  /** The other process runs on the same thread, so it must not wait for a lock. */
  private boolean isFree(String row, Object... values) {
    String query = "select 1 from " + row + " for update skip locked";
    return new JdbcTransactionRunner(database).run("A test", t -> t.queryLong(query, values)) == 1;
  }
}
