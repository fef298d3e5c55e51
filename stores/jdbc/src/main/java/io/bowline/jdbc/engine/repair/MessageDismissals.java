// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.repair;

import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.inbox.UnsettledMessageRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.SelfCheckRun;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/** Lets an operator accept the loss of single messages of a group. Thread-safe. */
public final class MessageDismissals {
  private final JdbcTransactionRunner transactions;
  private final String topic;
  private final String inboxName;

  /**
   * Opens a group.
   *
   * @throws RepairRefused if the database has no record of it
   */
  public MessageDismissals(DataSource database, String topic, String group) {
    this.transactions = new JdbcTransactionRunner(database, UnsettledMessageRows.TABLE);
    this.topic = topic;
    this.inboxName =
        transactions
            .run("Listing the groups", t -> InboxGroupRows.findInboxName(t, topic, group))
            .orElseThrow(() ->
                new RepairRefused(
                    "No group %s of topic %s has an inbox in this database: check the names and the store"
                        .formatted(group, topic)));
  }

  /**
   * The ids of the kept messages that the group's own reconciliation has found lost, also before
   * its first start.
   */
  public List<String> findLostIds() {
    return transactions
        .run(
            "Reading the lost messages",
            t -> new UnsettledMessageRows(t, topic, inboxName).read(false))
        .entrySet()
        .stream()
        .filter(one -> SelfCheckRun.needsOperator(one.getValue()))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** From now on, no reconciliation reports or resends these messages. */
  public void dismissMessages(List<String> ids) {
    Map<String, MessageVerdict> dismissed = new HashMap<>();
    ids.forEach(id -> dismissed.put(RowKey.truncateName(id), MessageVerdict.DISMISSED));
    transactions.run(
        "Dismissing messages",
        t -> {
          new UnsettledMessageRows(t, topic, inboxName).replace(List.of(), dismissed);
          return true;
        });
  }
}
