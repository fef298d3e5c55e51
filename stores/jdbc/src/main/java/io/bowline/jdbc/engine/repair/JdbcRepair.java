// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.repair;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.engine.gap.GapRows;
import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.inbox.InboxGroupRows.RecordedGroup;
import io.bowline.jdbc.engine.inbox.JdbcEffects;
import io.bowline.jdbc.engine.letters.JdbcRecordedLetters;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.jdbc.engine.outbox.JdbcKeptMessages;
import io.bowline.jdbc.engine.outbox.JdbcKeptNumbers;
import io.bowline.jdbc.engine.retry.RetryMessageRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.Sender;
import io.bowline.retrystore.RetryStore;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds the groups and outboxes of SQL databases, and opens them for a {@link GroupRepair}. Nothing
 * here writes, and a sender's data source needs to write only for a resend.
 *
 * <p>A method throws a {@code JdbcStoreException} if a database fails, and an {@link
 * UnreadableTable} that names the script or the grant if it cannot do without a table. A run takes
 * many short transactions, so pass a pool.
 */
public final class JdbcRepair {
  /** An outbox keeps a topic if it is among so many of its newest messages. */
  private static final int NEWEST_MESSAGES = 5_000;

  /** A group that reads a topic. */
  public record GroupOfTopic(String topic, String group) {}

  private JdbcRepair() {}

  /** Fails with the cause if a database does not answer. */
  public static void requireReachable(DataSource database) {
    var _ =
        new JdbcTransactionRunner(database)
            .run("Connecting to the database", Transaction::queryNowMillis);
  }

  /** The groups that have an inbox or a gap store in a database, sorted. */
  public static List<GroupOfTopic> findGroups(DataSource database) {
    Set<GroupOfTopic> groups =
        new TreeSet<>(Comparator.comparing(GroupOfTopic::topic).thenComparing(GroupOfTopic::group));
    readRecordedGroups(database)
        .forEach(one -> groups.add(new GroupOfTopic(one.topic(), one.group())));
    new JdbcTransactionRunner(database)
        .run("Listing the groups of the gap store", GapRows::listGroups)
        .forEach(one -> groups.add(new GroupOfTopic(one.getKey(), one.getValue())));
    return List.copyOf(groups);
  }

  private static List<RecordedGroup> readRecordedGroups(DataSource database) {
    return new JdbcTransactionRunner(database).run("Listing the groups", InboxGroupRows::readAll);
  }

  /** Whether a group of this database has its dead letters in a topic. */
  public static boolean isDeadLetterTopic(DataSource database, String topic) {
    return readRecordedGroups(database).stream()
        .anyMatch(one -> one.deadLetterTopic().equals(topic));
  }

  /** Whether a version guard has recorded messages of a group in this database. */
  public static boolean hasVersionGuard(DataSource database, String topic, String group) {
    return new JdbcTransactionRunner(database)
        .run("Looking for a version guard", t -> VersionGuardKeyRows.hasAny(t, topic, group));
  }

  /** Opens a group whose gap store, and retry store if it has one, are beside its inbox. */
  public static Receiver openReceiver(DataSource database, String topic, String group) {
    boolean hasRetryStore =
        new JdbcTransactionRunner(database)
            .run("Looking for a retry store", RetryMessageRows.TABLE::isReadable);
    return openReceiver(
        database,
        JdbcGapStore.in(database),
        hasRetryStore ? JdbcRetryStore.in(database) : null,
        topic,
        group);
  }

  /**
   * Opens a group with its own stores.
   *
   * @param database that of its inbox
   * @param retries null if it has no retry store
   */
  public static Receiver openReceiver(
      DataSource database,
      GapStore gaps,
      @Nullable RetryStore retries,
      String topic,
      String group) {
    String inboxName =
        new JdbcTransactionRunner(database)
            .run("Listing the groups", t -> InboxGroupRows.findInboxName(t, topic, group))
            .orElse(group);
    return new Receiver(
        topic,
        group,
        new JdbcEffects(database, topic, group, inboxName),
        new JdbcRecordedLetters(database, topic, inboxName),
        gaps,
        retries,
        () -> hasVersionGuard(database, topic, inboxName));
  }

  /** Opens an outbox, without using it yet. It need not exist. */
  public static Sender openSender(DataSource database, String outbox, String topic) {
    return new Sender(
        outbox,
        new JdbcKeptMessages(database, outbox, topic),
        new JdbcKeptNumbers(database, outbox),
        () -> readPlacements(database, outbox));
  }

  /**
   * Opens the outboxes of a database that keep messages, and send to a topic. There are none if the
   * table of kept messages is missing, or hidden from the account. An account that may not read
   * {@code bowline_gap_chain} finds only the topics of an outbox's newest 5,000 messages.
   */
  public static List<Sender> findSenders(DataSource database, String topic) {
    return JdbcKeptMessages.listOutboxes(database).stream()
        .filter(outbox -> sendsTo(database, outbox, topic))
        .map(outbox -> openSender(database, outbox, topic))
        .toList();
  }

  /** The outboxes of several databases that keep a topic. */
  public static List<Sender> findSenders(List<DataSource> databases, String topic) {
    return databases.stream().flatMap(one -> findSenders(one, topic).stream()).toList();
  }

  private static boolean sendsTo(DataSource database, String outbox, String topic) {
    return readPlacements(database, outbox).stream().anyMatch(one -> one.topic().equals(topic))
        || new JdbcKeptMessages(database, outbox, topic).hasTopicAmongNewest(NEWEST_MESSAGES);
  }

  private static List<TopicBrokerPlacement> readPlacements(DataSource database, String outbox) {
    try {
      return new JdbcBrokerPlacementStore(database).read(GroupOrOutbox.outbox(outbox));
    } catch (UnreadableTable _) {
      return List.of();
    }
  }
}
