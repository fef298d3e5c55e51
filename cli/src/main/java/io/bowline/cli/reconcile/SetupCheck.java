// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.console.Store;
import io.bowline.cli.repair.SqlOutboxes;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.engine.Plural;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcStoreException;
import java.util.OptionalLong;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * Refuses the set-ups in which a comparison could conclude nothing. A refusal is an {@link
 * IllegalStateException} that names the cause and the cure.
 */
final class SetupCheck {
  private static final String OTHER_WAY =
      "To repair a loss without this command, see docs/operation/database-failures.md";

  private static final String INBOX_CURE =
      "Give the group an inbox, with ids from the messages and not from a header. If it has"
          + " one, check that STORE is its database; a group with a database for each tenant cannot"
          + " be compared. "
          + OTHER_WAY;

  private SetupCheck() {}

  static DataSource requireSqlDatabase(StoreConnector store) {
    if (store.kind() != Store.Kind.SQL) {
      throw new IllegalStateException(
          "Only an outbox, an inbox and a gap store in SQL databases can be compared, but an address names %s. %s"
              .formatted(store.kind() == Store.Kind.REDIS ? "Redis" : "MongoDB", OTHER_WAY));
    }
    return store.database();
  }

  static boolean hasOutbox(DataSource sender, String outbox) {
    return !emptyIfNoTable(() -> !new SqlOutboxes(sender).has(outbox));
  }

  /** Fails before anything is sent, if the numbers of the copies could not be recorded. */
  static void requireRightToResend(Ledgers ledgers) {
    try {
      ledgers.numbers.requireWritable();
    } catch (JdbcStoreException failure) {
      if (ExitStatus.of(failure) == ExitStatus.UNREACHABLE) {
        throw failure;
      }
      throw new IllegalStateException(
          "Nothing is resent. Use the account operator in the outbox's database, as"
              + " docs/operation/stores.md describes it. "
              + failure.getMessage(),
          failure);
    }
  }

  static void requireGapStore(DataSource receiver, String topic, String group) {
    if (emptyIfNoTable(() -> JdbcGapStore.in(receiver).read(topic, group).isEmpty())) {
      throw new IllegalStateException(
          ("The gap store has nothing for topic %s and group %s: check the names and STORE. If they"
                  + " are right, the consumer logs at its start why it has none. Give it one in the"
                  + " database of its inbox, in Spring by bowline.listener.gap-store=true. A group"
                  + " that reads an existing queue of RabbitMQ saves no numbers. %s")
              .formatted(topic, group, OTHER_WAY));
    }
  }

  /** Returns when the oldest kept message of the outbox was sent. */
  static long requireKeptMessages(Ledgers ledgers, String outbox) {
    OptionalLong oldest = ledgers.kept.findOldestSentAt();
    if (oldest.isEmpty()) {
      throw new IllegalStateException(
          ("Outbox %s has kept no sent message, so nothing can be compared. Have it keep them: by"
                  + " keepSent, in Spring by bowline.outbox.keep-sent, and for longer than it stays"
                  + " quiet. %s")
              .formatted(outbox, OTHER_WAY));
    }
    if (emptyIfNoTable(ledgers.numbers::isEmpty)) {
      throw new IllegalStateException(
          ("Outbox %s keeps its sent messages without their numbers. Create the table"
                  + " bowline_outbox_number, and give the service its rights, as"
                  + " docs/operation/stores.md says. %s")
              .formatted(outbox, OTHER_WAY));
    }
    return oldest.getAsLong();
  }

  /** Refuses a missing inbox table. An empty one may be right, if nothing was finished. */
  static void requireInboxTable(Ledgers ledgers, ReconcileRequest request) {
    if (!ledgers.inbox.hasTable()) {
      requireInboxRows(ledgers, request);
    }
  }

  static void requireInboxRows(Ledgers ledgers, ReconcileRequest request) {
    if (!emptyIfNoTable(() -> ledgers.inbox.findOldest(0).isEmpty())) {
      return;
    }
    if (ledgers.inbox.hasVersionGuard()) {
      throw new IllegalStateException(
          "Group %s has a version guard instead of an inbox, which does not record each message. %s"
              .formatted(request.group(), OTHER_WAY));
    }
    throw new IllegalStateException(
        "The inbox has no row for topic %s and group %s, so nothing can be compared. %s"
            .formatted(request.topic(), request.group(), INBOX_CURE));
  }

  /** The refusal for an inbox that has none of the messages that the group has finished. */
  static IllegalStateException inboxHasNone(ReconcileRequest request, long finished) {
    return new IllegalStateException(
        "Group %s has finished %s of outbox %s, but the inbox has no row for any. %s"
            .formatted(
                request.group(), Plural.of(finished, "message"), request.outbox(), INBOX_CURE));
  }

  /** The refusal for an outbox that has kept nothing of a topic that others send to. */
  static IllegalStateException topicOfAnotherSender(ReconcileRequest request) {
    return new IllegalStateException(
        ("Outbox %s has kept no message of topic %s, although group %s has applied some in that"
                + " time: check --outbox and --outbox-store, and how the sender spells the topic")
            .formatted(request.outbox(), request.topic(), request.group()));
  }

  private static boolean emptyIfNoTable(Supplier<Boolean> isEmpty) {
    try {
      return isEmpty.get();
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        return true;
      }
      throw unreadable;
    }
  }
}
