// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.Names;
import io.bowline.id.MessageIds;
import io.bowline.id.UuidV7Ids;
import io.bowline.jdbc.engine.outbox.AppendObservations;
import io.bowline.jdbc.engine.outbox.OutboxAppend;
import io.bowline.jdbc.engine.outbox.OutboxBound;
import io.bowline.jdbc.engine.outbox.OutboxParking;
import io.bowline.jdbc.engine.outbox.OutboxParking.Part;
import io.bowline.jdbc.engine.outbox.OutboxRows;
import io.bowline.jdbc.engine.outbox.OutboxSettings;
import io.bowline.jdbc.engine.outbox.OutboxTransaction;
import io.bowline.jdbc.engine.sql.CallersTransaction;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.LockWait;
import io.bowline.jdbc.engine.sql.ShortName;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import io.bowline.message.Message;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Pending;
import io.bowline.telemetry.Telemetry;
import io.micrometer.observation.ObservationRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Stores messages in the transaction of the change that they announce, in the table {@code
 * bowline_outbox}: both are committed or neither is. A relay sends them.
 *
 * <pre>{@code
 * JdbcOutbox outbox = JdbcOutbox.in(dataSource, "trades");
 * outbox.inTransaction(connection -> {
 *   trades.insert(connection, trade);
 *   return outbox.append(connection, Message.to("beans.deduct").key("user-7").text("100"));
 * });
 * }</pre>
 *
 * <p>A message gets its id when it is appended, and is never sent under another one. {@code
 * docs/outbox.md} describes order and delivery for each setting. Methods throw a {@link
 * JdbcStoreException} if the database fails. Thread-safe; methods that change a setting return a
 * new object for the same rows.
 */
public final class JdbcOutbox extends RelayOperations {
  /** The default {@link #maxPending}: 1,000,000 messages. */
  public static final long DEFAULT_MAX_PENDING = 1_000_000;

  /**
   * The default limit of waiting messages.
   *
   * @deprecated use {@link #DEFAULT_MAX_PENDING}
   */
  @Deprecated public static final long DEFAULT_MOST_PENDING = DEFAULT_MAX_PENDING;

  /** The default {@link #lockTimeout}: 20 s. */
  public static final Duration DEFAULT_LOCK_TIMEOUT = LockWait.DEFAULT;

  private static final String LOCK_TIMEOUT = "lockTimeout of the outbox";

  private static final Duration ID_WITHIN = Duration.ofSeconds(5);
  private static final MessageIds IDS = UuidV7Ids.system();

  /** For appends, which may have no permission on the other tables. */
  private final Transactions appends;

  private JdbcOutbox(
      DataSource database, String name, Set<Runnable> listeners, OutboxSettings settings) {
    super(database, name, listeners, settings);
    this.appends = new Transactions(database, settings.appendedTo());
  }

  private JdbcOutbox with(OutboxSettings changed) {
    return new JdbcOutbox(database, name, listeners, changed);
  }

  /**
   * An outbox in the database of the business data, which is not used before the first call.
   *
   * @param name separates its messages from those of other outboxes in this database, such as
   *     {@code trades}
   * @throws IllegalArgumentException unless the name has from 1 to 64 printable ASCII characters
   *     without spaces
   */
  public static JdbcOutbox in(DataSource database, String name) {
    DataSource pool = CallersTransaction.bypassed(Objects.requireNonNull(database));
    OutboxBound bound =
        new OutboxBound(ShortName.checked("an outbox", name), DEFAULT_MAX_PENDING, true);
    LockWait wait = LockWait.of(LOCK_TIMEOUT, DEFAULT_LOCK_TIMEOUT);
    return new JdbcOutbox(
        pool,
        name,
        ConcurrentHashMap.newKeySet(),
        new OutboxSettings(bound, null, null, null, wait, Telemetry.NONE, Map.of()));
  }

  /**
   * Gives messages with a key sequence numbers, 1, 2, 3 …, assigned in the transaction that
   * appends. Transactions that append to the same key run one after another, and their messages
   * arrive in the order of the commits. All programs that append to an outbox, and its relays, must
   * use the same setting.
   *
   * @param source the source of the relay's producer, to which the numbers belong
   */
  public JdbcOutbox keySequences(String source) {
    return with(settings.numbered(Names.required("source", source)));
  }

  /**
   * Deletes the {@linkplain #keySequences sequence} of a key of this topic that had no message for
   * this time. Running relays do that in the background. By default each key keeps its row for
   * ever, and so do parked keys and those of other topics.
   *
   * <p>A key that is used again starts at 1. So if a {@link JdbcVersionGuard} reads the topic,
   * choose a time after which its keys are never used again, as those of finished orders: the guard
   * dead-letters messages with numbers that it has seen.
   *
   * @param idle by the database's clock
   * @throws IllegalArgumentException unless it is above 0
   * @throws IllegalStateException without {@link #keySequences}
   */
  public JdbcOutbox forgetKeys(String topic, Duration idle) {
    return with(settings.forgetting(Names.required("topic", topic), idle));
  }

  /**
   * Observes each appended message. The caller's trace context is then stored in its headers, and
   * the trace continues through the relay to the consumer. None by default.
   */
  public JdbcOutbox observations(ObservationRegistry registry) {
    return with(settings.observed(Telemetry.NONE.observations(registry)));
  }

  /**
   * Limits how many messages may wait before an append fails with {@link OutboxFull}: 1,000,000 by
   * default. They are counted at intervals, so that some more may be accepted.
   *
   * @throws IllegalArgumentException unless it is at least 1 and at most {@link
   *     Pending#MOST_COUNTED}
   */
  public JdbcOutbox maxPending(long messages) {
    return with(settings.bounded(settings.bound().limit(messages)));
  }

  /**
   * Accepts appends beyond {@link #maxPending}, and logs a warning at most once a minute. By
   * default they fail.
   */
  public JdbcOutbox warnWhenFull() {
    return with(settings.bounded(settings.bound().refusing(false)));
  }

  /**
   * Limits how many messages may wait.
   *
   * @param refuse whether an append beyond the limit fails; otherwise it is logged
   * @deprecated use {@link #maxPending}, and {@link #warnWhenFull} in place of {@code false}
   */
  @Deprecated
  public JdbcOutbox mostPending(long messages, boolean refuse) {
    return with(settings.bounded(settings.bound().limit(messages).refusing(refuse)));
  }

  /**
   * Keeps sent messages in the table {@code bowline_outbox_sent} instead of deleting them, so that
   * they can be {@linkplain OutboxLedger#resend sent again}. Running relays delete older ones. Not
   * kept by default; all relays must use the same setting.
   *
   * @param atLeast how long they are kept, by the database's clock
   * @throws IllegalArgumentException unless it is above 0
   */
  public JdbcOutbox keepSent(Duration atLeast) {
    return with(settings.keeping(atLeast));
  }

  /**
   * Limits the time of each statement of an append: 20 s by default. With {@link #keySequences} an
   * append waits for open transactions that appended to the same key. A shorter lock timeout of
   * PostgreSQL, MariaDB or MySQL applies too.
   *
   * @param longest rounded up to whole seconds
   * @throws IllegalArgumentException unless it is above 0 and at most a day
   */
  public JdbcOutbox lockTimeout(Duration longest) {
    return with(settings.waiting(LockWait.of(LOCK_TIMEOUT, longest)));
  }

  /**
   * Uses a transaction manager for {@link #inTransaction}, which joins its current transaction if
   * the manager allows that. By default it uses a transaction of its own.
   */
  public JdbcOutbox transactions(ManagedTransactions by) {
    return with(settings.managed(Objects.requireNonNull(by)));
  }

  /**
   * The sent messages that are kept, to send them again; independent of this object's {@link
   * #keepSent}.
   */
  public OutboxLedger sent() {
    return ledger();
  }

  /**
   * Appends a message in the open transaction of this connection, which the caller commits. If that
   * fails or is rolled back, the message never existed. After the commit, {@link #wake} notifies a
   * relay in this process; otherwise it finds the message by its next query. If the caller may
   * catch an SQL exception before its commit, it should {@link #verify} the transaction.
   *
   * @return the id of the message, a new one if it has none
   * @throws SQLException if the database fails: roll back. After a {@link
   *     java.sql.SQLTransactionRollbackException}, repeat the whole transaction: the database
   *     aborted it in favour of another one. A {@link java.sql.SQLTimeoutException} says that the
   *     {@link #lockTimeout} is over
   * @throws IllegalStateException if the connection is in auto-commit mode
   * @throws OutboxFull if too many messages wait
   */
  public String append(Connection connection, Message message) throws SQLException {
    return append(connection, List.of(message)).get(0);
  }

  /**
   * Appends several messages, in the order of the list; see {@link #append(Connection, Message)}.
   */
  public List<String> append(Connection connection, List<Message> messages) throws SQLException {
    if (messages.isEmpty()) {
      return List.of();
    }
    OutboxTransaction.required(connection, name);
    List<Message> named = messages.stream().map(JdbcOutbox::named).toList();
    Dialect dialect = appends.dialect(connection);
    Supplier<String> what = () -> "Appending " + OutboxAppend.shown(named) + " to outbox " + name;
    try {
      AppendObservations.around(
          settings.telemetry(),
          named,
          traced -> settings.lockWait().run(connection, dialect, what, t -> append(t, traced)));
    } catch (SQLException failure) {
      throw OutboxTransaction.explained(failure, dialect, what);
    }
    wake(); // not committed yet, but the relay queries often for a while
    return named.stream().map(message -> message.id().orElseThrow()).toList();
  }

  private boolean append(Transaction transaction, List<Message> named) throws SQLException {
    settings.bound().admit(new OutboxRows(transaction, name)::count, named.size());
    new OutboxAppend(transaction, name).append(named, settings.source());
    return true;
  }

  /**
   * Checks that a commit of this connection would commit a message that was appended on it. Call it
   * just before the commit of a transaction of your own in which an SQL exception may have been
   * caught: the commit may then return normally, although the database has rolled back all or part
   * of the transaction. {@link #inTransaction} and handlers of an inbox do not need it. It costs
   * one query, and none on PostgreSQL.
   *
   * @param message the first one that was appended in the transaction
   * @param id what {@link #append(Connection, Message)} returned for it
   * @throws SQLException if the transaction was aborted or rolled back: roll back
   */
  public void verify(Connection connection, Message message, String id) throws SQLException {
    OutboxTransaction.verify(
        connection, appends.dialect(connection), settings.lockWait(), name, message.id(id));
  }

  private static Message named(Message message) {
    return message.id().isPresent() ? message : message.id(IDS.next(ID_WITHIN));
  }

  /**
   * Runs work in a transaction, commits it, and notifies a relay in this process; if the work
   * throws, everything is rolled back. If the database aborts the transaction in favour of another
   * one, or the connection fails before the commit, the work is called again, at most 5 times in
   * total, so it should change nothing but the database.
   *
   * @throws Exception what the work throws; a {@link SQLException} if the work caught a failure
   *     that aborted the transaction; or one of the commit: after a connection failure it may have
   *     been committed
   */
  public <T> T inTransaction(OutboxWork<T> work) throws Exception {
    ManagedTransactions manager = settings.manager();
    T result =
        manager == null
            ? OutboxTransaction.run(appends, work)
            : OutboxTransaction.run(appends, manager, work);
    wake();
    return result;
  }

  /** Notifies a relay in this process of new messages, for example after a commit. */
  public void wake() {
    listeners.forEach(Runnable::run);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<Parked> parked(int most) {
    return transactions.run(
        "Listing parked keys of outbox " + name, t -> new OutboxParking(t, name).parked(most));
  }

  @Override
  public boolean unpark(String token) {
    byte[] line = HexFormat.of().parseHex(token);
    Part first = unparkSome(line, null);
    for (Part part = first; part.hasMore(); ) {
      part = unparkSome(line, part);
    }
    return first.found();
  }

  private Part unparkSome(byte[] line, @Nullable Part before) {
    Part part =
        transactions.run(
            "Unparking in outbox " + name,
            t -> new OutboxParking(t, name).unpark(line, settings.source(), before));
    wake();
    return part;
  }

  @Override
  public Pending pending() {
    return transactions.run("Counting outbox " + name, t -> new OutboxRows(t, name).pending());
  }
}
