// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.letters;

import io.bowline.jdbc.engine.letters.RecordedLetter.State;
import io.bowline.jdbc.engine.letters.RecordedLetterRows.NewRecord;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterRecordReference;

/**
 * Records the discards and corrections of letters in a database that is known to be theirs. The
 * discard of a letter whose record has ended, or was lost in a restore, gets a new one.
 * Thread-safe.
 */
public class RecordedLetterChanges implements DeadLetterRecords {
  private final JdbcTransactionRunner transactions;

  public RecordedLetterChanges(JdbcTransactionRunner transactions) {
    this.transactions = transactions;
  }

  @Override
  public void check(Received letter) {}

  @Override
  public void recordDiscard(Received letter) {
    String key = keyOf(letter);
    transactions.run(
        "Recording the discard of a dead letter",
        transaction -> {
          transaction.requireDurableCommit();
          if (!RecordedLetterRows.discard(transaction, key)) {
            new RecordedLetterRows(
                    letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, ""),
                    letter.headers().getOrDefault(DeadLetterHeaders.GROUP, ""))
                .record(
                    transaction,
                    new NewRecord(key, letter.id(), letter, letter.topic(), State.DISCARDED, null));
          }
          return true;
        });
  }

  @Override
  public void recordCorrection(Received letter, Message corrected) {
    transactions.run(
        "Recording the correction of a dead letter",
        transaction -> {
          transaction.requireDurableCommit();
          RecordedLetterRows.replaceCopy(transaction, keyOf(letter), corrected);
          return true;
        });
  }

  private static String keyOf(Received letter) {
    return LetterRecordReference.of(letter).orElseThrow().key();
  }
}
