// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.TimeColumn;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.Received;
import io.bowline.message.engine.Digest;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The messages that one group's version guard has applied or refused, a row for each. The rows are
 * in table {@code bowline_version}, since the account of a service may have no right to another.
 * Their {@code waits_since} is their time, negated: it is indexed, and no key has a negative one.
 * Their {@code epoch} is the {@link Transaction#id} of their writer.
 */
public final class VersionGuardMessageRows {
  private static final String INSERT =
      "insert into "
          + VersionGuardKeyRows.TABLE_NAME
          + " ("
          + VersionGuardKeyRows.TABLE.columns()
          + ") values (?, ?, ?, ?, '', ?, ?, ?, '', 0, 0, -(%1$s), %1$s)";
  private static final String SELECT_STATE =
      "select last_number from " + VersionGuardKeyRows.TABLE_NAME + " where version_key = ?";
  private static final String UPDATE_STATE =
      "update " + VersionGuardKeyRows.TABLE_NAME + " set last_number = ? where version_key = ?";
  private static final String DELETE_IF_WRITTEN_BY =
      "delete from " + VersionGuardKeyRows.TABLE_NAME + " where version_key = ? and epoch = ?";
  private static final String RENEW_TIMESTAMP =
      "update "
          + VersionGuardKeyRows.TABLE_NAME
          + " set waits_since = -(%1$s), touched_at = %1$s where version_key = ?";

  private final String group;
  private final byte[] groupKey;
  private final Duration retention;

  /** Whether the version guard has recorded a message as applied, refused or admitted. */
  enum MessageState {
    /** No row records the message. */
    UNKNOWN(0),
    APPLIED(-1),
    REFUSED(-2),
    /** The message was refused, and an operator has decided that it takes effect. */
    ADMITTED(-3);

    /** The value that stands for this state in column {@code last_number}. */
    private final long storedCode;

    MessageState(long storedCode) {
      this.storedCode = storedCode;
    }

    private static MessageState fromCode(long code) {
      return List.of(values()).stream()
          .filter(one -> one.storedCode == code)
          .findAny()
          .orElse(UNKNOWN);
    }
  }

  public VersionGuardMessageRows(String group, Duration retention) {
    this.group = group;
    this.groupKey = RowKey.of(group);
    this.retention = retention;
  }

  /** How long a row is kept. */
  public Duration retention() {
    return retention;
  }

  /**
   * The row key of an applied message. It covers key and body too, since some senders use one id
   * for several messages.
   */
  private byte[] appliedMessageRowKey(Received message, String id) {
    long body = new Digest(message.topic()).of(message.body());
    return RowKey.of("applied", group, message.topic(), message.key().orElse(""), id, body);
  }

  /**
   * The row key of a refused message. It needs only the message id, which is what an operator has.
   */
  private byte[] refusedMessageRowKey(String messageId) {
    return RowKey.of("refused", group, messageId);
  }

  /**
   * Records that a message takes effect in this transaction.
   *
   * @return false if it took effect before
   */
  boolean recordAppliedIfNew(Transaction transaction, Received message) throws SQLException {
    Optional<String> formerId = message.formerId();
    if (formerId.isPresent() && isAppliedUnder(transaction, message, formerId.get())) {
      return false;
    }
    return insertIfAbsent(
        transaction, appliedMessageRowKey(message, message.id()), message, MessageState.APPLIED);
  }

  private boolean isAppliedUnder(Transaction transaction, Received message, String id)
      throws SQLException {
    byte[] row = appliedMessageRowKey(message, id);
    // Where a read of a missing row would start the snapshot or lock a gap, it is inserted.
    return transaction.isInnodbAboveReadCommitted()
        ? !insertIfAbsent(transaction, row, message, MessageState.APPLIED)
        : readState(transaction, row) == MessageState.APPLIED;
  }

  /**
   * Records that the version guard has refused a message, so that an operator can later allow it to
   * be processed.
   */
  void recordRefused(Transaction transaction, Received message) throws SQLException {
    byte[] row = refusedMessageRowKey(message.id());
    if (!insertIfAbsent(transaction, row, message, MessageState.REFUSED)) {
      transaction.update(RENEW_TIMESTAMP.formatted(transaction.dialect().nowMillisSql()), row);
    }
  }

  /**
   * Allows a refused message to be processed. Its row keeps its time, so it is purged before the
   * later record that the message was applied.
   *
   * @return false if no such message was refused
   */
  public boolean admitRefusedMessage(Transaction transaction, String messageId)
      throws SQLException {
    byte[] row = refusedMessageRowKey(messageId);
    transaction.update(UPDATE_STATE, MessageState.ADMITTED.storedCode, row);
    return readState(transaction, row) == MessageState.ADMITTED;
  }

  /**
   * Allows a message to be processed again that this transaction has recorded as applied.
   *
   * @return false if there is no such record
   */
  boolean readmitApplied(Transaction transaction, Received message, long writer)
      throws SQLException {
    byte[] row = appliedMessageRowKey(message, message.id());
    // The read waits for no lock of a statement that was cut off.
    if (readState(transaction, row) != MessageState.APPLIED
        || transaction.update(DELETE_IF_WRITTEN_BY, row, writer) == 0) {
      return false;
    }
    if (message.formerId().isPresent()) {
      transaction.update(
          DELETE_IF_WRITTEN_BY, appliedMessageRowKey(message, message.formerId().get()), writer);
    }
    recordRefused(transaction, message);
    return admitRefusedMessage(transaction, message.id());
  }

  /** Reads whether a message was applied, refused or admitted. */
  MessageState readState(Transaction transaction, Received message) throws SQLException {
    MessageState refusal = MessageState.UNKNOWN;
    for (String id : Stream.concat(message.formerId().stream(), Stream.of(message.id())).toList()) {
      if (readState(transaction, appliedMessageRowKey(message, id)) == MessageState.APPLIED) {
        return MessageState.APPLIED;
      }
      MessageState ofId = readState(transaction, refusedMessageRowKey(id));
      if (refusal == MessageState.UNKNOWN || ofId == MessageState.ADMITTED) {
        refusal = ofId;
      }
    }
    return refusal;
  }

  private static MessageState readState(Transaction transaction, byte[] rowKey)
      throws SQLException {
    return transaction
        .queryFirst(SELECT_STATE, row -> MessageState.fromCode(row.getLong(1)), rowKey)
        .orElse(MessageState.UNKNOWN);
  }

  private boolean insertIfAbsent(
      Transaction transaction, byte[] rowKey, Received message, MessageState state)
      throws SQLException {
    return transaction.insertIfAbsent(
        INSERT.formatted(transaction.dialect().nowMillisSql()),
        rowKey,
        groupKey,
        RowKey.truncateName(message.topic()),
        RowKey.truncateName(group),
        transaction.id(),
        RowKey.truncateName(message.id()),
        state.storedCode);
  }

  /**
   * Describes a group's records of applied and refused messages, for the purge by age and topic.
   * The rows of keys, whose {@code waits_since} is 0 or more, are not among them.
   */
  public static PurgeableRows purgeableRows(String group) {
    return PurgeableRows.of(
            VersionGuardKeyRows.TABLE_NAME,
            TimeColumn.scaledColumn("waits_since", 0, -1),
            "version_key")
        .where("group_key = ? and waits_since < 0", RowKey.of(group))
        .withOwnerColumns("topic");
  }
}
