// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.ThrottledLog;
import io.bowline.inbox.engine.LetterLog;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.letters.RecordedLetter.State;
import io.bowline.jdbc.engine.letters.RecordedLetterChanges;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.letters.RecordedLetterRows.NewRecord;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.FormerIdSuffix;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Records the dead letters and shed messages of an inbox's group. Thread-safe. */
public final class InboxLetterLog extends RecordedLetterChanges implements LetterLog {
  /** No supported database refuses a statement with a body up to this size by default: 1 MiB. */
  private static final int ALWAYS_STORABLE_BYTES = 1 << 20;

  private static final WritableTablesCheck.Part PART =
      new WritableTablesCheck.Part(
          "its record of dead letters",
          List.of(RecordedLetterRows.TABLE),
          "inbox",
          "",
          /* waitsWithInbox= */ true);

  private final JdbcTransactionRunner transactions;
  private final WritableTablesCheck startCheck;
  private final String group;
  private final Consumer<String> addTopicToPurge;
  private final BiConsumer<String, Function<String, Optional<Duration>>> followConsumer;
  private final ThrottledLog throttledLog = new ThrottledLog(InboxLetterLog.class);

  public InboxLetterLog(
      DataSource database,
      String group,
      Consumer<String> addTopicToPurge,
      BiConsumer<String, Function<String, Optional<Duration>>> followConsumer) {
    this(
        new JdbcTransactionRunner(database, RecordedLetterRows.TABLE),
        group,
        addTopicToPurge,
        followConsumer);
  }

  private InboxLetterLog(
      JdbcTransactionRunner transactions,
      String group,
      Consumer<String> addTopicToPurge,
      BiConsumer<String, Function<String, Optional<Duration>>> followConsumer) {
    super(transactions);
    this.followConsumer = followConsumer;
    this.transactions = transactions;
    this.group = group;
    this.startCheck = new WritableTablesCheck(transactions.dataSource(), group, PART);
    this.addTopicToPurge = addTopicToPurge;
  }

  @Override
  public String record(Received message, String inboxId, String letterTopic, boolean isShed) {
    addTopicToPurge.accept(message.topic());
    if (isShed) {
      return insert(message, inboxId, letterTopic, State.SHED, null);
    }
    Message copy = FormerIdSuffix.copyWithFormerId(message, message.topic());
    try {
      return insert(message, inboxId, letterTopic, State.RECORDED, copy);
    } catch (JdbcStoreException failure) {
      if (copy.body().length <= ALWAYS_STORABLE_BYTES) {
        throw failure;
      }
      // MySQL may only close the connection. If the database is away, this fails too.
      String key = insert(message, inboxId, letterTopic, State.RECORDED, null);
      throttledLog.warn(
          "The dead letter of {} is recorded without a copy, since the database has refused its {}"
              + " bytes. If the broker loses it, only a sender that has kept it can resend it. On"
              + " MariaDB and MySQL, raise max_allowed_packet",
          message,
          copy.body().length,
          failure);
      return key;
    }
  }

  private String insert(
      Received message, String inboxId, String letterTopic, State state, @Nullable Message copy) {
    RecordedLetterRows rows = new RecordedLetterRows(message.topic(), group);
    String key = rows.keyOf(inboxId);
    return transactions.run(
        "Recording a dead letter of group " + group,
        transaction -> {
          transaction.requireDurableCommit();
          rows.record(transaction, new NewRecord(key, inboxId, message, letterTopic, state, copy));
          return key;
        });
  }

  @Override
  public void followConsumer(
      String topic, Function<String, Optional<Duration>> retentionOfLetterTopic) {
    followConsumer.accept(topic, retentionOfLetterTopic);
  }

  @Override
  public void checkAtStart() {
    startCheck.run();
  }
}
