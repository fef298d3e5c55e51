// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.repair;

import io.bowline.gap.GapStore;
import io.bowline.jdbc.engine.inbox.JdbcSelfCheckStore;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.tables.TableGrants;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.SelfCheckSource;
import io.bowline.repair.engine.SelfCheckStore;
import io.bowline.repair.engine.Sender;
import io.bowline.retrystore.RetryStore;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the groups and outboxes that the reconciliation of one inbox compares. Thread-safe. */
public final class JdbcSelfCheckSource implements SelfCheckSource {
  private static final Logger log = LoggerFactory.getLogger(JdbcSelfCheckSource.class);

  private static final List<RequiredTable> SENDER_TABLES =
      List.of(
          OutboxTables.SENT_MESSAGES,
          new RequiredTable("bowline_outbox_number", ""),
          OutboxTables.PENDING_MESSAGES,
          new RequiredTable("bowline_outbox_relay", ""));

  private final DataSource database;
  private final String inboxName;
  private final List<DataSource> senderDatabases;
  private final Duration interval;
  private final Set<Integer> reportedDatabases = ConcurrentHashMap.newKeySet();
  private final Set<Integer> failedDatabases = ConcurrentHashMap.newKeySet();

  /**
   * @param senderDatabases those beside the inbox's own
   * @param interval zero for no reconciliation
   */
  public JdbcSelfCheckSource(
      DataSource database, String inboxName, List<DataSource> senderDatabases, Duration interval) {
    this.database = database;
    this.inboxName = inboxName;
    this.senderDatabases = List.copyOf(senderDatabases);
    this.interval = interval;
  }

  @Override
  public Duration checkInterval() {
    return interval;
  }

  @Override
  public Receiver openReceiver(
      String topic, String group, GapStore gaps, @Nullable RetryStore retries) {
    return JdbcRepair.openReceiver(database, gaps, retries, topic, group);
  }

  @Override
  public Map<String, Sender> findSenders(String topic) {
    Map<String, Sender> senders = new LinkedHashMap<>();
    JdbcRepair.findSenders(database, topic)
        .forEach(one -> senders.put("outbox " + one.outbox(), one));
    for (int at = 0; at < senderDatabases.size(); at++) {
      int number = at + 1;
      if (isReadableOrLogged(senderDatabases.get(at), number)) {
        JdbcRepair.findSenders(senderDatabases.get(at), topic)
            .forEach(
                one -> senders.put("outbox %s of sender %d".formatted(one.outbox(), number), one));
      }
    }
    return senders;
  }

  @Override
  public int countSenderDatabases() {
    return senderDatabases.size();
  }

  private boolean isReadableOrLogged(DataSource sender, int number) {
    try {
      return areTablesReadableOrLogged(sender, number);
    } catch (RuntimeException failure) {
      if (failedDatabases.add(number)) {
        log.warn(
            "Group {} is not reconciled while the database of its sender {} fails. Check its"
                + " address and login in bowline.inbox.senders or reconcileWith: {}",
            inboxName,
            number,
            failure.getMessage());
      }
      throw failure;
    }
  }

  private boolean areTablesReadableOrLogged(DataSource sender, int number) {
    return new JdbcTransactionRunner(sender)
        .run(
            "Looking for the tables of sender " + number,
            transaction -> {
              for (RequiredTable table : SENDER_TABLES) {
                if (!table.isReadable(transaction)) {
                  logUnreadable(table, transaction.redactedAddress(), number);
                  return false;
                }
              }
              return true;
            });
  }

  private void logUnreadable(RequiredTable table, String address, int number) {
    if (reportedDatabases.add(number)) {
      log.warn(
          "The messages from {} are not checked for group {}, since its table {} is missing or"
              + " cannot be read. Check the address, and run there: {}",
          address,
          inboxName,
          table.name(),
          String.join(" ", TableGrants.forChecker("ACCOUNT")));
    }
  }

  @Override
  public SelfCheckStore openCheckStore(String topic) {
    return new JdbcSelfCheckStore(database, topic, inboxName);
  }
}
