// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.message.engine.DerivedMessageId.CLAIM_TOKEN_PREFIX;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.engine.AtRisk;
import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Durations;
import io.bowline.engine.Internal;
import io.bowline.engine.Purging;
import io.bowline.engine.store.StoreRetention;
import io.bowline.jdbc.engine.dedupe.DedupeRows;
import io.bowline.jdbc.engine.dedupe.DedupeRows.DedupeRow;
import io.bowline.jdbc.engine.lease.LeaseOwnerCodec;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.engine.DerivedMessageId;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records processed messages in the table {@code bowline_dedupe} ({@link JdbcSchema}). Leases are
 * measured by the database's clock. Rows that need no longer be {@linkplain #remembers(Duration)
 * remembered} are deleted in the background while the store is in use, {@value #DROPPED_AT_ONCE} at
 * a time. A store deletes only rows of the groups that use it, so each group of each topic may have
 * another time. Thread-safe.
 *
 * <p>Each method throws a {@link JdbcStoreException} if the database fails; if its {@link
 * JdbcStoreException#unknown()} is true for a claim, the claim may exist until its lease ends. If
 * the table is missing, an IllegalStateException names the statements to run. A statement may take
 * 5 s.
 */
@SuppressWarnings("exports") // risks and lag are for Bowline's own modules
public final class JdbcDedupeStore implements DedupeStore, StoreRetention.Source, AtRisk, Purging {
  private static final Logger log = LoggerFactory.getLogger(JdbcDedupeStore.class);

  /** The default lease: 1 min. */
  public static final Duration DEFAULT_LEASE = Duration.ofMinutes(1);

  /** How long messages are remembered by default: 30 days. */
  public static final Duration DEFAULT_REMEMBERS = Duration.ofDays(30);

  /** The most messages that are deleted in one transaction: 100. */
  public static final int DROPPED_AT_ONCE = 100;

  private final JdbcTransactionRunner transactions;
  private final Duration lease;
  private final StoreRetention retention;

  /**
   * The sweepers that delete expired rows, one for each topic and group that has used this store.
   */
  private final Map<GroupOfTopic, ExpiredRowSweeper> sweepersByGroup = new ConcurrentHashMap<>();

  private final ExpiredRowSweeper abandonedAndLegacyRowSweeper;
  private final PurgeScheduler purge = new PurgeScheduler();

  private record GroupOfTopic(String topic, String name) {}

  private JdbcDedupeStore(
      JdbcTransactionRunner transactions, Duration lease, @Nullable Duration remembers) {
    this.transactions = transactions;
    this.lease = lease;
    this.retention =
        StoreRetention.of(remembers, DEFAULT_REMEMBERS, "table " + DedupeRows.TABLE_NAME);
    this.abandonedAndLegacyRowSweeper = addSweeperToPurge(DedupeRows.abandonedAndLegacyRows());
  }

  /** A store in this database, which is not used before the first call. */
  public static JdbcDedupeStore in(DataSource database) {
    JdbcTransactionRunner transactions =
        new JdbcTransactionRunner(database, DedupeRows.REQUIRED_TABLE);
    return new JdbcDedupeStore(transactions, DEFAULT_LEASE, null);
  }

  /**
   * Returns a copy that reserves a message for its handler for this long without a renewal. If the
   * handler's process crashes or is paused, another one takes the message after this time. The
   * default is 1 min.
   *
   * @throws IllegalArgumentException unless it is at least 1 ms
   */
  @CheckReturnValue
  public JdbcDedupeStore lease(Duration leaseDuration) {
    return new JdbcDedupeStore(
        transactions,
        Durations.requireAtLeastOneMilli("lease", leaseDuration),
        retention.setByUser());
  }

  /**
   * Returns a copy that remembers processed messages for this long. The default is 30 days, or
   * longer while the topic keeps the message.
   *
   * @throws IllegalArgumentException unless it is at least 1 ms
   */
  @CheckReturnValue
  public JdbcDedupeStore remembers(Duration newRetention) {
    return new JdbcDedupeStore(
        transactions, lease, Durations.requireAtLeastOneMilli("time to remember", newRetention));
  }

  @Override
  public Duration lease() {
    return lease;
  }

  @Override
  public Duration remembers() {
    return retention.remembers();
  }

  @Override
  public String memory() {
    return retention.memory();
  }

  /**
   * How long records are kept, for the consumers whose topics extend that.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public StoreRetention retention() {
    return retention;
  }

  @Override
  public Answer claim(DedupeKey message) {
    addGroupToPurge(message);
    purge.throttleWriter(1);
    Claim claim =
        new Claim(
            message,
            LeaseOwnerCodec.formatWithLeaseDuration(CLAIM_TOKEN_PREFIX + UUID.randomUUID(), lease));
    return transactions.runOnSingleRow(
        "Claiming " + message,
        statements -> {
          DedupeRows rows = new DedupeRows(statements);
          Optional<DedupeRow> earlier = findLegacyRow(rows, message);
          if (earlier.isPresent()) {
            return toDoneOrBusyAnswer(earlier);
          }
          if (rows.tryClaimNew(claim, lease)) {
            return new Answer.Mine(claim);
          }
          Optional<DedupeRow> found = rows.findRow(message);
          if (found.filter(DedupeRow::isExpiredClaim).isEmpty()) {
            if (found.filter(row -> row.claimToken().equals(claim.token())).isPresent()) {
              return new Answer.Mine(claim); // an earlier attempt has committed without an answer
            }
            if (found.isPresent()) {
              rows.shortenOverlongLease(message, found.get());
            }
            return toDoneOrBusyAnswer(found);
          }
          return rows.tryTakeOverExpiredClaim(claim, lease)
              ? new Answer.Mine(claim)
              : toDoneOrBusyAnswer(rows.findRow(message));
        });
  }

  /**
   * Finds the row that an earlier version of Bowline wrote under the base id of a message with a
   * derived id, if that row still applies.
   */
  private static Optional<DedupeRow> findLegacyRow(DedupeRows rows, DedupeKey message)
      throws SQLException {
    DerivedMessageId id = DerivedMessageId.parse(message.messageId()).orElse(null);
    if (id == null) {
      return Optional.empty();
    }
    return rows.findRow(new DedupeKey(message.topic(), message.group(), id.baseId()))
        .filter(row -> !row.claimToken().startsWith(CLAIM_TOKEN_PREFIX) && !row.isExpiredClaim())
        .filter(row -> !row.done() || !id.isNewerThan(row.leaseEndOrDoneAtMillis()));
  }

  /**
   * Returns Done or Busy for a message that could not be reserved for its handler. If the message's
   * row is gone, its holder gave it up during this call, and the next call may reserve it.
   */
  private static Answer toDoneOrBusyAnswer(Optional<DedupeRow> existingRow) {
    return existingRow.isPresent() && existingRow.get().done()
        ? new Answer.Done()
        : new Answer.Busy(
            Duration.ofMillis(Math.max(0, existingRow.map(DedupeRow::leaseLeftMillis).orElse(0L))));
  }

  @Override
  public void extend(List<Claim> claims) {
    if (claims.isEmpty()) {
      return;
    }
    Comparator<Claim> byKey =
        (one, other) ->
            Arrays.compare(DedupeRows.rowKey(one.message()), DedupeRows.rowKey(other.message()));
    // A fixed lock order prevents deadlocks.
    List<Claim> ordered = claims.stream().sorted(byKey).toList();
    transactions.run(
        "Extending " + claims.size() + " claims",
        transaction -> {
          DedupeRows.extendLeases(transaction, ordered, lease);
          return claims.size();
        });
  }

  @Override
  public boolean done(Claim claim) {
    boolean ours =
        transactions.runOnSingleRow(
            "Recording as processed " + claim.message(),
            statements -> new DedupeRows(statements).markProcessed(claim));
    addGroupToPurge(claim.message());
    purge.startPassIfDue();
    return ours;
  }

  @Override
  public void release(Claim claim) {
    transactions.runOnSingleRow(
        "Releasing " + claim.message(),
        statements -> {
          new DedupeRows(statements).release(claim);
          return true;
        });
  }

  /**
   * Makes the background purge delete the expired rows of this message's topic and group from now
   * on.
   */
  private void addGroupToPurge(DedupeKey message) {
    sweepersByGroup.computeIfAbsent(
        new GroupOfTopic(message.topic(), message.group()),
        group -> {
          String owner = PurgeableRows.ownerKeyOf(group.topic, group.name);
          ExpiredRowSweeper sweep =
              addSweeperToPurge(DedupeRows.processedRowsOf(group.topic, group.name));
          sweep.includeRowsOfOwner(owner, group.topic);
          abandonedAndLegacyRowSweeper.includeRowsOfOwner(owner, group.topic);
          return sweep;
        });
  }

  private ExpiredRowSweeper addSweeperToPurge(PurgeableRows rows) {
    ExpiredRowSweeper sweep =
        new ExpiredRowSweeper(transactions, rows, retention, Duration.ZERO, DROPPED_AT_ONCE);
    purge.addTask(DedupeRows.TABLE_NAME, sweep);
    return sweep;
  }

  /**
   * Deletes the messages that this store need no longer {@linkplain #remembers(Duration) remember},
   * {@value #DROPPED_AT_ONCE} in a transaction, and returns their number. It does so for the groups
   * that have used this object, since others may remember for longer. Not necessary, since the
   * store deletes them in the background too; use it to do so at a quiet time.
   */
  public int drop() {
    if (sweepersByGroup.isEmpty()) {
      log.warn(
          "drop() deletes nothing from table {}, because no group has used this dedupe store yet."
              + " Call it on the object that the consumer has",
          DedupeRows.TABLE_NAME);
      return 0;
    }
    return deleteBy(ExpiredRowSweeper::deleteExpired);
  }

  /**
   * Deletes the messages above this age of the groups that have used this store, and returns their
   * number.
   */
  int deleteOlderThan(Duration age) {
    return deleteBy(sweeper -> sweeper.deleteOlderThan(age));
  }

  private int deleteBy(ToLongFunction<ExpiredRowSweeper> deletion) {
    return (int)
        (deletion.applyAsLong(abandonedAndLegacyRowSweeper)
            + sweepersByGroup.values().stream().mapToLong(deletion).sum());
  }

  /**
   * The unsafe settings of the database, for health.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public List<String> risks() {
    return transactions.unsafeSettingWarnings();
  }

  /**
   * How far the purge is behind, for metrics.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public Duration purgeLag() {
    return purge.purgeLag();
  }
}
