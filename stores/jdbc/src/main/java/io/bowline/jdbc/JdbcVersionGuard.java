// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.consumer.Handler;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.Durations;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.OneGroupPerTopicCheck;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.engine.inbox.InboxTransactionRunner;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.version.EarlyDeliveryTracker;
import io.bowline.jdbc.engine.version.NumberRanges;
import io.bowline.jdbc.engine.version.VersionGuardCheck;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows.KeyOfSource;
import io.bowline.jdbc.engine.version.VersionGuardKeyState;
import io.bowline.jdbc.engine.version.VersionGuardMessageRows;
import io.bowline.jdbc.engine.version.VersionGuardPolicy;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the effects of a key's messages in the order of their numbers, each once: the handler
 * works in the transaction that increments the number of the key in the table {@code
 * bowline_version}. The same transaction records the id of the message there.
 *
 * <pre>{@code
 * JdbcVersionGuard guard = JdbcVersionGuard.in(dataSource, "bean-service").open();
 * bowline.consumer("beans.deduct", "bean-service").deadLetters("beans.deduct.dead").start(
 *     guard.handler((message, connection) -> beans.deduct(connection, message.text())));
 * }</pre>
 *
 * <p>The next number is processed. A message that was processed before is acknowledged without a
 * call of the handler. Any other message with a lower or equal number is {@link Unprocessable}
 * until it is {@linkplain #admit admitted}: its number was skipped, or was assigned twice, as after
 * a restore of the sender's database. A higher number is {@link OutOfTurn}: it is kept, and others
 * of its key are tried. If the missing number does not arrive in time, the higher one fails with
 * {@link VersionMissing}, or is processed if that is configured. While the database is down, full
 * or read-only, the message is {@link Postponed}. Failed transactions are repeated as by {@link
 * JdbcInbox}.
 *
 * <p>Numbers count within one producer instance, unless {@link
 * JdbcVersionGuardBuilder#throughEpochs} is set. {@code docs/guides/version-guard.md} describes the
 * consequences. Thread-safe; it needs no closing.
 */
public final class JdbcVersionGuard {
  private static final Logger log = LoggerFactory.getLogger(JdbcVersionGuard.class);
  private static final String DESCRIPTION_IN_ERRORS =
      "The version guard in table " + VersionGuardKeyRows.TABLE_NAME;

  private final String group;
  private final boolean acceptsUnnumberedMessages;
  private final VersionGuardPolicy rule;
  private final VersionGuardKeyRows rows;
  private final VersionGuardMessageRows processedMessageRecords;
  private final ExpiredRowSweeper expiredRecordSweeper;
  private final PurgeScheduler purge;
  private final JdbcTransactionRunner transactions;
  private final InboxTransactionRunner transactionRunner;
  private final EarlyDeliveryTracker earlyDeliveries = new EarlyDeliveryTracker();
  private final HandlerStores stores;
  private final LongAdder duplicateCount = new LongAdder();
  private final LongAdder assumedDuplicateCount = new LongAdder();
  private final LongAdder refusedCount = new LongAdder();
  private final LongAdder appliedPastMissingNumberCount = new LongAdder();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final AtomicBoolean warnedOfInMemoryNumbering = new AtomicBoolean();

  JdbcVersionGuard(JdbcVersionGuardBuilder settings) {
    this.group = settings.group;
    this.acceptsUnnumberedMessages = settings.acceptsUnnumberedMessages;
    this.rule = settings.buildRule();
    this.rows = new VersionGuardKeyRows(group);
    this.transactions = new JdbcTransactionRunner(settings.database, VersionGuardKeyRows.TABLE);
    StoreRetention retention =
        StoreRetention.of(
            settings.retention, JdbcVersionGuardBuilder.DEFAULT_REMEMBERS, DESCRIPTION_IN_ERRORS);
    this.processedMessageRecords = new VersionGuardMessageRows(group, retention.remembers());
    this.expiredRecordSweeper =
        new ExpiredRowSweeper(
            transactions,
            VersionGuardMessageRows.purgeableRows(group),
            retention,
            Duration.ZERO,
            ExpiredRowSweeper.DEFAULT_PAGE_SIZE);
    this.purge = new PurgeScheduler().addTask(VersionGuardKeyRows.TABLE_NAME, expiredRecordSweeper);
    this.transactionRunner =
        new InboxTransactionRunner(transactions, DESCRIPTION_IN_ERRORS, settings.timeout, null);
    this.stores =
        HandlerStores.versionGuard(
            retention,
            new HandlerStores.Database(
                transactionRunner,
                new JdbcBrokerPlacementStore(settings.database),
                purge,
                HandlerStores.ConsumerRegistry.of(
                    new OneGroupPerTopicCheck(DESCRIPTION_IN_ERRORS, group)::registerConsumer,
                    expiredRecordSweeper::hasAnyRow),
                /* allowsRetryStore= */ false));
  }

  /**
   * A guard for a group, in the database of the handlers' effects.
   *
   * @param group the consumer's group; each group has its own numbers. The name is stored data,
   *     like a table's: under a new one, the guard knows no applied version
   * @throws IllegalArgumentException if it is blank
   */
  public static JdbcVersionGuardBuilder in(DataSource database, String group) {
    return new JdbcVersionGuardBuilder(database, group);
  }

  /**
   * Wraps work in a handler that processes each key's messages once and in order, in a transaction
   * of this guard. Pass the handler to a consumer's {@code start}.
   */
  public Handler handler(InboxHandler work) {
    Objects.requireNonNull(work);
    return new VersionGuardHandler(work);
  }

  private final class VersionGuardHandler implements Handler, HandlerStores.Source {
    private final InboxHandler work;

    VersionGuardHandler(InboxHandler work) {
      this.work = work;
    }

    @Override
    public void handle(Received message) throws Exception {
      HandlerCallContext.registerStores(stores);
      JdbcVersionGuard.this.handle(message, work);
    }

    @Override
    public HandlerStores stores() {
      return stores;
    }
  }

  private void handle(Received message, InboxHandler work) throws Exception {
    Optional<Stamp> stamp = originalStamp(message);
    Optional<KeyNumber> number = stamp.flatMap(Stamp::keyNumber);
    Optional<String> key = message.key();
    if (stamp.isEmpty() || number.isEmpty() || key.isEmpty()) {
      handleUnnumbered(message, work);
      return;
    }
    KeyOfSource of =
        new KeyOfSource(message.topic(), stamp.get().source(), stamp.get().epoch(), key.get());
    warnOnceOfInMemoryNumbering();
    purge.throttleWriter(1);
    VersionGuardCheck claim =
        new VersionGuardCheck(
            rows,
            processedMessageRecords,
            rule,
            earlyDeliveries,
            of,
            stamp.get(),
            message.origin());
    try {
      transactionRunner.processOnce(
          List.of(message), claim, (_, connection) -> work.handle(message, connection));
    } catch (Throwable failure) {
      claim.onFailed();
      if (!(failure instanceof Postponed) && claim.mayBeOvertakenAfterFailure()) {
        storeFailureOrPostpone(claim, failure);
      }
      throw failure;
    }
    claim.onCommitted();
    // For other topics the group may have a guard that remembers for longer.
    expiredRecordSweeper.includeRowsOfOwner(RowKey.truncateName(message.topic()), message.topic());
    purge.startPassIfDue();
    reportVerdictOrThrow(claim, LogSafeText.escape(RowKey.truncateName(message.id())));
  }

  /**
   * Records that a message has failed, and postpones the message if that cannot be recorded. It
   * must not become a dead letter before later messages of its key know that they must wait.
   */
  private void storeFailureOrPostpone(VersionGuardCheck check, Throwable failure) {
    boolean interrupted = Thread.interrupted(); // a pool gives an interrupted thread no connection
    try {
      transactions.run(
          "Recording the failure of " + check.describeMessage(),
          transaction -> {
            check.recordArrivedButUnapplied(transaction);
            return true;
          });
    } catch (JdbcStoreException unrecorded) {
      transactionRunner.reportRecordingFailure(unrecorded);
      unrecorded.addSuppressed(failure);
      throw new Postponed(DESCRIPTION_IN_ERRORS + ": " + unrecorded.getMessage(), unrecorded);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void warnOnceOfInMemoryNumbering() {
    if (rule.epochMode() == VersionGuardPolicy.EpochMode.SEPARATE_COUNTERS
        && warnedOfInMemoryNumbering.compareAndSet(false, true)) {
      log.warn(
          "Group {}: the version guard follows the numbers that each producer counts in its memory."
              + " It keeps no order across a restart of the producer, and misses a lost message if"
              + " the producer has forgotten its key since. For the full promise, give the sender"
              + " key sequences, and set throughOutbox() or throughEpochs(). Logged once",
          group);
    }
  }

  /**
   * Returns the stamp of the message's first sender. A replay of dead letters has numbers of its
   * own, which are unrelated to the original ones.
   */
  private static Optional<Stamp> originalStamp(Received message) {
    String replayed = message.headers().get(DeadLetterHeaders.REPLAYED_STAMP);
    if (replayed != null) {
      return StampCodec.read(replayed);
    }
    boolean byReplay = message.headers().containsKey(DeadLetterHeaders.REPLAYS);
    return byReplay ? Optional.empty() : message.stamp();
  }

  private void handleUnnumbered(Received message, InboxHandler work) throws Exception {
    if (!acceptsUnnumberedMessages) {
      throw new Unprocessable(
          "A version guard orders messages by the sequence numbers of their keys, but this one has"
              + " none: it has no key, or no readable stamp. Send it with a key by a producer of"
              + " Bowline, or accept such messages by passUnnumbered()");
    }
    transactionRunner.processOnce(
        List.of(message), (_, all) -> all, (_, connection) -> work.handle(message, connection));
  }

  /**
   * Counts and logs the verdict that was committed for a message, and throws if the message is
   * refused or must wait.
   */
  private void reportVerdictOrThrow(VersionGuardCheck check, String messageId) {
    switch (check.verdict()) {
      case APPLY -> {}
      case APPLY_PAST_HOLE -> {
        appliedPastMissingNumberCount.increment();
        throttledLog.warn(
            "Group {}: {} was processed although numbers after {} are missing, as configured",
            group,
            check.describeMessage(),
            check.keyStateBeforeMessage().lastNumber());
      }
      case APPLY_ADMITTED ->
          log.info(
              "Group {}: message {}, {}, was admitted and is processed out of order",
              group,
              messageId,
              check.describeMessage());
      case DUPLICATE -> duplicateCount.increment();
      case ASSUMED_DUPLICATE -> reportAssumedDuplicate(check, messageId);
      case NUMBER_USED -> throw reportRefusal(check, messageId, describeUsedNumber(check));
      case LATE -> throw reportRefusal(check, messageId, describeLateMessage(check));
      case NUMBERS_WENT_BACK -> throw reportRefusal(check, messageId, describeNumberReset(check));
      case WAIT -> throw new OutOfTurn("Too early: " + describeMissingNumbers(check));
      case MISSING ->
          throw new VersionMissing(
              "Timed out: "
                  + describeMissingNumbers(check)
                  + ". If the missing message is lost or dead-lettered, replay it, or skip it by"
                  + " skip(…) of the version guard; then replay this one");
    }
  }

  private void reportAssumedDuplicate(VersionGuardCheck check, String messageId) {
    duplicateCount.increment();
    assumedDuplicateCount.increment();
    throttledLog.warn(
        "Group {}: message {}, {}, is acknowledged as a duplicate by its number alone, since an"
            + " earlier version of Bowline processed that number and kept no id. If the numbers"
            + " of the sender went back, it may be a new message: check its effect",
        group,
        messageId,
        check.describeMessage());
  }

  private Unprocessable reportRefusal(
      VersionGuardCheck check, String messageId, String explanation) {
    refusedCount.increment();
    String reason =
        explanation
            + ". If its effect is missing, call admit(\""
            + messageId
            + "\") of the version guard and replay it: it is then processed once, out of order";
    throttledLog.warnFor(
        check.verdict().name(), "Group {}: message {} is refused: {}", group, messageId, reason);
    return new Unprocessable(reason);
  }

  private String describeUsedNumber(VersionGuardCheck check) {
    return ("%s is used, and the key is at number %d, but this message is not recorded as"
            + " processed: either the number was assigned twice, as after a restore of the"
            + " sender's database, or this is a duplicate of a message that was processed more"
            + " than %s ago (remembers)")
        .formatted(
            check.describeMessage(),
            check.keyStateBeforeMessage().lastNumber(),
            Durations.format(processedMessageRecords.retention()));
  }

  private static String describeMissingNumbers(VersionGuardCheck check) {
    return "%s was received, but some numbers after %d are missing"
        .formatted(check.describeMessage(), check.keyStateBeforeMessage().lastNumber());
  }

  private static String describeLateMessage(VersionGuardCheck check) {
    return "%s comes late: it was skipped, by its producer or here, and the key is at number %d"
        .formatted(check.describeMessage(), check.keyStateBeforeMessage().lastNumber());
  }

  private static String describeNumberReset(VersionGuardCheck check) {
    return ("%s is of a later producer than number %d, but not above it: either its producer does"
            + " not take numbers from a store (keySequences), as throughEpochs() requires, or"
            + " that store was reset")
        .formatted(check.describeMessage(), check.keyStateBeforeMessage().lastNumber());
  }

  /** How many duplicates this object has received. */
  public long duplicates() {
    return duplicateCount.sum();
  }

  /**
   * How many of the {@link #duplicates} were recognised by their number alone, since it was
   * processed by an earlier version of Bowline, which kept no ids.
   */
  public long assumedDuplicates() {
    return assumedDuplicateCount.sum();
  }

  /** How often this object refused a message because its number was used or skipped. */
  public long refused() {
    return refusedCount.sum();
  }

  /**
   * Allows a message that was refused because its number was used or skipped to be processed once,
   * out of order, when it arrives again: call this, then replay its dead letter. It holds for all
   * members of the group. Check first that the effect is missing: a duplicate that is older than
   * {@link JdbcVersionGuardBuilder#remembers} is refused in the same way.
   *
   * @return true if it is admitted, also by an earlier call; false, and nothing is changed, if the
   *     group has not refused such a message within {@code remembers}; after a replay it is refused
   *     anew, and can be admitted
   * @throws JdbcStoreException if the database fails
   */
  public boolean admit(String messageId) {
    Objects.requireNonNull(messageId);
    return transactions.run(
        "Admitting message " + messageId + " in group " + group,
        transaction -> processedMessageRecords.admitRefusedMessage(transaction, messageId));
  }

  /** How often this object processed a message although earlier numbers were missing. */
  public long pastHoles() {
    return appliedPastMissingNumberCount.sum();
  }

  /**
   * The keys that wait for a missing number, the longest first; including those whose later
   * messages went to the dead letters meanwhile.
   *
   * @param maxKeys the most keys to return, at least 1
   * @throws JdbcStoreException if the database fails
   * @throws IllegalArgumentException unless {@code maxKeys} is at least 1
   */
  public List<WaitingKey> waiting(int maxKeys) {
    if (maxKeys < 1) {
      throw new IllegalArgumentException(
          "The number of keys must be at least 1, but it was " + maxKeys);
    }
    return transactions.run(
        "Looking for waiting keys of group " + group,
        transaction -> rows.listWaitingKeys(transaction, maxKeys));
  }

  /**
   * Skips missing numbers of a key: the next one after them is expected. A message with a skipped
   * number is not processed if it arrives, unless it is {@linkplain #admit admitted}.
   *
   * @param lastNumberToSkip the last number to skip: {@code key.lowest() - 1} lets the lowest
   *     waiting one continue
   * @return whether anything was skipped: false if these numbers were processed or skipped before
   * @throws JdbcStoreException if the database fails
   * @throws IllegalArgumentException if the key was not returned by {@link #waiting}
   */
  public boolean skip(WaitingKey key, long lastNumberToSkip) {
    byte[] row = HexFormat.of().parseHex(key.id());
    return transactions.run(
        "Skipping numbers of key " + key.key() + " up to " + lastNumberToSkip,
        transaction -> {
          VersionGuardKeyRows.KeyStateRow known =
              rows.readAndLock(transaction, row)
                  .orElseThrow(() -> new IllegalArgumentException("Unknown key: " + key));
          VersionGuardKeyState before = known.state();
          if (lastNumberToSkip <= before.lastNumber()) {
            return false;
          }
          NumberRanges skipped =
              before.skippedNumbers().withRange(before.lastNumber() + 1, lastNumberToSkip);
          rows.save(
              transaction,
              row,
              known,
              before.advanceTo(lastNumberToSkip, before.epoch(), skipped, known.readAtMillis()));
          return true;
        });
  }
}
