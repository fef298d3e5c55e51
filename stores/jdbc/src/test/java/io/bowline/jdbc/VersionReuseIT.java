// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Unprocessable;
import io.bowline.id.UuidV7Ids;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows.KeyOfSource;
import io.bowline.jdbc.versionguard.VersionFixture;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.testkit.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A version guard in each database, when a number does not identify its message. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class VersionReuseIT {
  private static final long EPOCH = 5;

  private final VersionFixture fixture;
  private final String group = "reuse-" + UUID.randomUUID();

  VersionReuseIT(TestDatabases kind) throws SQLException {
    fixture = new VersionFixture(kind.pooled());
  }

  private JdbcVersionGuardBuilder guard() {
    return JdbcVersionGuard.in(fixture.database, group);
  }

  /** A guard of each mode, by the key that it is tested with. */
  private Map<String, JdbcVersionGuardBuilder> modes() {
    return Map.of("a", guard(), "b", guard().throughEpochs(), "c", guard().throughOutbox());
  }

  private Received message(String key, String id, long number) {
    return message(key, id, number, EPOCH, number);
  }

  private Received message(String key, String id, long number, long epoch, long body) {
    Stamp stamp = new Stamp(id, "trade", epoch, new KeyNumber(number, 0, false));
    return fixture.received(key, Map.of(StampCodec.HEADER, StampCodec.write(stamp)), body);
  }

  private static String refusal(Handler handler, Received message) {
    return String.valueOf(
        assertThrows(Unprocessable.class, () -> handler.handle(message)).getMessage());
  }

  @Test
  void aNewIdUnderAUsedNumberIsRefusedAndADuplicateIsNot() throws Exception {
    for (var mode : modes().entrySet()) {
      String key = mode.getKey();
      JdbcVersionGuard guard = mode.getValue().open();
      Handler handler = guard.handler(fixture::apply);
      for (int number = 1; number <= 3; number++) {
        handler.handle(message(key, "old" + number, number));
      }
      for (int number = 1; number <= 3; number++) {
        String said = refusal(handler, message(key, "new" + number, number));
        assertTrue(said.contains("admit(\"new" + number + "\")"), said);
        handler.handle(message(key, "old" + number, number));
      }
      handler.handle(message(key, "new4", 4));
      assertEquals("1 2 3 4 ", fixture.reported(key));
      assertEquals(
          List.of(3L, 3L, 0L),
          List.of(guard.refused(), guard.duplicates(), guard.assumedDuplicates()));
    }
  }

  @Test
  void anAdmittedMessageTakesEffectOnce() throws Exception {
    JdbcVersionGuard guard = guard().throughOutbox().open();
    Handler handler = guard.handler(fixture::apply);
    handler.handle(message("a", "old1", 1));
    handler.handle(message("a", "old2", 2));
    Received reused = message("a", "new1", 1, EPOCH, 77);
    assertFalse(guard.admit("new1"), "it was not refused yet");
    refusal(handler, reused);
    assertTrue(guard().open().admit("new1"));
    assertTrue(guard.admit("new1"));
    Handler failing =
        guard.handler((_, _) -> {
          throw new IllegalStateException("a test");
        });
    assertThrows(IllegalStateException.class, () -> failing.handle(reused));
    handler.handle(reused);
    handler.handle(reused);
    refusal(handler, message("a", "new2", 2));
    handler.handle(message("a", "old3", 3));
    assertEquals("1 2 77 3 ", fixture.reported("a"));
  }

  @Test
  void aMessageWhoseNumberWasSkippedCanBeAdmitted() throws Exception {
    JdbcVersionGuard guard = guard().beginAnywhere().open();
    Handler handler = guard.handler(fixture::apply);
    handler.handle(message("a", "m2", 2));
    assertTrue(refusal(handler, message("a", "m1", 1)).contains("comes late"));
    assertTrue(guard.admit("m1"));
    handler.handle(message("a", "m1", 1));
    handler.handle(message("a", "m1", 1));
    assertEquals("2 1 ", fixture.reported("a"));
  }

  /** As after an UNKNOWN send, or after an outbox has unparked a message that was sent. */
  @Test
  void aMessageThatIsSentAgainUnderAnotherNumberHasNoSecondEffect() throws Exception {
    Handler handler = guard().open().handler(fixture::apply);
    handler.handle(message("a", "m", 1));
    handler.handle(message("a", "m", 2, EPOCH, 1));
    handler.handle(message("a", "m", 1, EPOCH + 1, 1));
    handler.handle(message("a", "next", 3));
    assertEquals("1 3 ", fixture.reported("a"));
  }

  @Test
  void anIdThatIsUsedForAnotherKeyOrBodyIsAnotherMessage() throws Exception {
    Handler handler = guard().open().handler(fixture::apply);
    handler.handle(message("a", "order-7", 1));
    handler.handle(message("a", "order-7", 2));
    handler.handle(message("b", "order-7", 1));
    assertEquals(List.of("1 2 ", "1 "), List.of(fixture.reported("a"), fixture.reported("b")));
  }

  /** As from a stream processor that splits a record and keeps its headers. */
  @Test
  void recordsWithOneStampAreNotTakenForDuplicates() throws Exception {
    JdbcVersionGuard guard = guard().open();
    Handler handler = guard.handler(fixture::apply);
    Map<String, String> copied = Map.of(StampCodec.HEADER, "1;i=m;s=trade;e=5;k=1;l=0;n=1;d=1");
    Received second = fixture.received("a", copied, 2);
    handler.handle(fixture.received("a", copied, 1));
    refusal(handler, second);
    assertTrue(guard.admit(second.id()));
    handler.handle(second);
    handler.handle(fixture.received("a", copied, 1));
    handler.handle(fixture.received("a", copied, 2));
    assertEquals("1 2 ", fixture.reported("a"));
  }

  @Test
  void oldProofsAreDeletedAndALateDuplicateIsRefused() throws Exception {
    Handler first = guard().open().handler(fixture::apply);
    first.handle(message("a", "m1", 1));
    refusal(first, message("a", "other", 1));
    age(Duration.ofDays(2));
    first.handle(message("a", "m2", 2));
    age(Duration.ofDays(14));
    Handler later = guard().open().handler(fixture::apply);
    for (int use = 0; use < PurgeScheduler.STORE_USES_BEFORE_FIRST_PASS; use++) {
      later.handle(message("a", "m3", 3));
    }
    Patience.until("the old proofs are purged", () -> proofs() == 2);
    later.handle(message("a", "m2", 2));
    assertTrue(refusal(later, message("a", "m1", 1)).contains("more than 15 d ago"));
    assertEquals("1 2 3 ", fixture.reported("a"));
  }

  private int proofs() {
    try {
      return Integer.parseInt(
          fixture.text("select count(*) from " + ofGroup() + " and waits_since < 0"));
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }

  private String ofGroup() {
    return "bowline_version where group_name = '" + group + "'";
  }

  private void age(Duration by) throws SQLException {
    fixture.sql(
        "update bowline_version set waits_since = waits_since + %d where group_name = '%s'"
                .formatted(by.toMillis(), group)
            + " and waits_since < 0");
  }

  /** Changes the row of a key as a guard of commit 144c076c does, an hour ago. */
  private void appliedByRelease(JdbcVersionGuardBuilder mode, String key, long number)
      throws SQLException {
    KeyOfSource of = new KeyOfSource(fixture.topic, "trade", EPOCH, key);
    byte[] row = mode.buildRule().rowKey(of, group);
    new JdbcTransactionRunner(fixture.database)
        .run(
            "a test",
            transaction -> {
              new VersionGuardKeyRows(group).lockOrCreate(transaction, row, of);
              return transaction.update(
                  "update bowline_version set last_number = ?, touched_at = ? where version_key ="
                      + " ?",
                  number,
                  transaction.queryNowMillis() - Duration.ofHours(1).toMillis(),
                  row);
            });
  }

  @Test
  void numbersThatAReleasedVersionAppliesBesideThisOneAreRecognised() throws Exception {
    for (var mode : modes().entrySet()) {
      String key = mode.getKey();
      JdbcVersionGuard guard = mode.getValue().open();
      Handler handler = guard.handler(fixture::apply);
      appliedByRelease(mode.getValue(), key, 2);
      handler.handle(message(key, "m1", 1));
      handler.handle(message(key, "m3", 3));
      appliedByRelease(mode.getValue(), key, 4);
      handler.handle(message(key, "m5", 5));
      appliedByRelease(mode.getValue(), key, 6);
      for (int number = 1; number <= 6; number++) {
        handler.handle(message(key, "m" + number, number));
      }
      refusal(handler, message(key, "new3", 3));
      refusal(handler, message(key, "new5", 5));
      assertEquals("3 5 ", fixture.reported(key));
      assertEquals(List.of(7L, 5L), List.of(guard.duplicates(), guard.assumedDuplicates()));
    }
  }

  @Test
  void aMessageThatIsYoungerThanTheNumberOfAReleasedVersionIsRefused() throws Exception {
    JdbcVersionGuardBuilder mode = guard().throughOutbox();
    Handler handler = mode.open().handler(fixture::apply);
    appliedByRelease(mode, "a", 2);
    handler.handle(message("a", "m3", 3));
    refusal(handler, message("a", UuidV7Ids.system().next(Duration.ofMinutes(1)), 1));
    long now = System.currentTimeMillis();
    handler.handle(message("a", "m2", 2, now << 20, 2)); // sent again by a later relay
    long muchLater = (now + Duration.ofDays(16).toMillis()) << 20;
    refusal(handler, message("a", "new2", 2, muchLater, 2));
    refusal(handler, message("a", "new2", 2)); // a refusal stands
    assertEquals("3 ", fixture.reported("a"));
  }

  @Test
  void aLaterProducerThatNeverResendsIsNotAssumedToRepeatAReleasedNumber() throws Exception {
    JdbcVersionGuardBuilder mode = guard().throughEpochs();
    Handler handler = mode.open().handler(fixture::apply);
    appliedByRelease(mode, "a", 2);
    handler.handle(message("a", "m3", 3, EPOCH + 1, 3));
    refusal(handler, message("a", "new2", 2, EPOCH + 1, 2));
  }

  @Test
  void aKeyWhoseRowWasDeletedBeginsAgainWithoutASecondEffect() throws Exception {
    JdbcVersionGuardBuilder mode = guard().throughEpochs();
    Handler handler = mode.open().handler(fixture::apply);
    appliedByRelease(mode, "a", 1);
    handler.handle(message("a", "m2", 2));
    byte[] row =
        mode.buildRule().rowKey(new KeyOfSource(fixture.topic, "trade", EPOCH, "a"), group);
    new JdbcTransactionRunner(fixture.database)
        .run("a test", t -> t.update("delete from bowline_version where version_key = ?", row));
    handler.handle(message("a", "again1", 1));
    handler.handle(message("a", "m2", 2));
    refusal(handler, message("a", "other1", 1));
    assertEquals("2 1 ", fixture.reported("a"));
  }
}
