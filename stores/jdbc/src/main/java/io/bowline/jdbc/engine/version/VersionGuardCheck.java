// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.engine.inbox.MessageRecorder;
import io.bowline.jdbc.engine.sql.dialect.NoRollbackEvidence;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows.KeyOfSource;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows.KeyStateRow;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.Decision;
import io.bowline.jdbc.engine.version.VersionGuardPolicy.Verdict;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Checks and records the key number of one message for a version guard, and holds the last
 * transaction's verdict on whether the message is next. For one thread.
 */
public final class VersionGuardCheck implements MessageRecorder {
  private final VersionGuardKeyRows rows;
  private final VersionGuardMessageRows processedMessageRecords;
  private final VersionGuardPolicy rule;
  private final Stamp stamp;
  private final KeyOfSource key;
  private final byte[] rowKey;
  private final KeyNumber keyNumber;
  private final EarlyDeliveryTracker earlyDeliveries;
  private final EarlyDeliveryTracker.NumberedDelivery delivery;
  private Verdict verdict = Verdict.WAIT;
  private VersionGuardKeyState keyStateBeforeMessage = VersionGuardKeyState.NEW;

  /** Whether an earlier transaction has read that an operator has admitted the message. */
  private boolean admitted;

  /**
   * Creates the version guard's check of one delivery.
   *
   * @param stamp the stamp of the message's first sender, with a number of the key
   * @param origin the origin of this delivery
   */
  public VersionGuardCheck(
      VersionGuardKeyRows rows,
      VersionGuardMessageRows processedMessageRecords,
      VersionGuardPolicy rule,
      EarlyDeliveryTracker earlyDeliveries,
      KeyOfSource key,
      Stamp stamp,
      Received.Origin origin) {
    this.rows = rows;
    this.processedMessageRecords = processedMessageRecords;
    this.rule = rule;
    this.stamp = stamp;
    this.key = key;
    this.rowKey = rule.rowKey(key, rows.group());
    this.keyNumber = stamp.keyNumber().orElseThrow();
    this.earlyDeliveries = earlyDeliveries;
    this.delivery =
        new EarlyDeliveryTracker.NumberedDelivery(
            ByteBuffer.wrap(rowKey), keyNumber.sequence(), origin);
  }

  /** Records that the verdict was committed. */
  public void onCommitted() {
    if (verdict == Verdict.WAIT && rule.skipsMissingNumbersAfterWait()) {
      earlyDeliveries.recordDeferred(delivery);
    } else {
      earlyDeliveries.recordCompleted(delivery);
    }
  }

  /** Records that the handler or the database failed. */
  public void onFailed() {
    earlyDeliveries.recordFailed(delivery);
  }

  /** Whether a later message could overtake this one after its failure, unless that is recorded. */
  public boolean mayBeOvertakenAfterFailure() {
    return verdict.callsHandler() && rule.allowsSkippingAhead(keyStateBeforeMessage);
  }

  /**
   * Records that this message has arrived without taking effect, so that later ones wait for it.
   */
  public void recordArrivedButUnapplied(Transaction transaction) throws SQLException {
    rows.recordArrivedButUnapplied(
        transaction, rowKey, key.topic(), keyStateBeforeMessage.lastNumber(), keyNumber.sequence());
  }

  @Override
  public List<Received> recordAndReturnNewMessages(Transaction transaction, List<Received> messages)
      throws SQLException {
    verdict = decideAndRecord(transaction, messages.getFirst());
    if (verdict.callsHandler()
        && !processedMessageRecords.recordAppliedIfNew(transaction, messages.getFirst())) {
      verdict = Verdict.DUPLICATE; // the message was applied under another number
    }
    return verdict.callsHandler() ? messages : List.of();
  }

  @Override
  public Optional<NoRollbackEvidence> recordExistenceCheck(
      Transaction transaction, List<Received> messages) {
    return Optional.of(() ->
        processedMessageRecords.readState(transaction, messages.getFirst())
            == VersionGuardMessageRows.MessageState.APPLIED);
  }

  @Override
  public boolean withdrawRecords(Transaction transaction, List<Received> messages, long writer)
      throws SQLException {
    return processedMessageRecords.readmitApplied(transaction, messages.getFirst(), writer);
  }

  private Verdict decideAndRecord(Transaction transaction, Received message) throws SQLException {
    KeyStateRow known = lockOrCreateRow(transaction);
    keyStateBeforeMessage = known.state();
    NumberRanges unapplied =
        rule.maySkipAheadTo(keyStateBeforeMessage, keyNumber)
            ? rows.lockAndReadUnappliedNumbers(transaction, rowKey, key.topic())
            : NumberRanges.NONE;
    Decision step =
        rule.decide(
            keyStateBeforeMessage,
            keyNumber,
            key.epoch(),
            known.readAtMillis(),
            earlyDeliveries.hasLowestWaitingKeyNumber(delivery),
            unapplied);
    if (keyNumber.sequence() <= keyStateBeforeMessage.lastNumber()) {
      return decideForAlreadyPassedNumber(transaction, message, known, step.verdict());
    }
    if (!step.nextState().equals(keyStateBeforeMessage)) {
      rows.save(transaction, rowKey, known, step.nextState());
    }
    if (!step.verdict().callsHandler() && rule.allowsSkippingAhead(keyStateBeforeMessage)) {
      recordArrivedButUnapplied(transaction);
    }
    return step.verdict();
  }

  /**
   * Decides about a message whose number the key has passed.
   *
   * @param verdictIfUnrecorded why it is refused, unless more is known than its number
   */
  private Verdict decideForAlreadyPassedNumber(
      Transaction transaction,
      Received message,
      KeyStateRow lockedKeyRow,
      Verdict verdictIfUnrecorded)
      throws SQLException {
    if (admitted) {
      return Verdict.APPLY_ADMITTED;
    }
    VersionGuardMessageRows.MessageState proof =
        processedMessageRecords.readState(transaction, message);
    if (proof == VersionGuardMessageRows.MessageState.APPLIED) {
      return Verdict.DUPLICATE;
    }
    if (proof == VersionGuardMessageRows.MessageState.ADMITTED) {
      admitted = true;
      transaction.abortIfReadsStartedSnapshot();
      return Verdict.APPLY_ADMITTED;
    }
    if (proof == VersionGuardMessageRows.MessageState.UNKNOWN
        && verdictIfUnrecorded == Verdict.NUMBER_USED
        && rows.readNumbersAppliedWithoutId(transaction, rowKey, lockedKeyRow)
            .mayHaveBeenApplied(
                message.id(),
                stamp,
                keyNumber.sequence(),
                rule.allowsResendsByLaterProducer()
                    ? processedMessageRecords.retention().toMillis()
                    : 0)) {
      return Verdict.ASSUMED_DUPLICATE;
    }
    processedMessageRecords.recordRefused(transaction, message);
    return verdictIfUnrecorded;
  }

  private KeyStateRow lockOrCreateRow(Transaction transaction) throws SQLException {
    return rows.lockOrCreate(transaction, rowKey, key)
        .orElseThrow(() ->
            new IllegalStateException(
                "The row of %s in table %s was removed meanwhile"
                    .formatted(describeMessage(), VersionGuardKeyRows.TABLE_NAME)));
  }

  public Verdict verdict() {
    return verdict;
  }

  /** The state of the key before this message. */
  public VersionGuardKeyState keyStateBeforeMessage() {
    return keyStateBeforeMessage;
  }

  /** Describes the message in error messages. */
  public String describeMessage() {
    return "number %d of key %s of source %s, epoch %s, of topic %s"
        .formatted(
            keyNumber.sequence(),
            LogSafeText.formatName(RowKey.truncateName(key.key())),
            LogSafeText.formatName(key.source()),
            Long.toHexString(key.epoch()),
            key.topic());
  }
}
