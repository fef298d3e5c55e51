// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Names;
import io.bowline.engine.store.OneGroupPerTopicCheck;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.mongodb.engine.inbox.InboxDocuments;
import io.bowline.mongodb.engine.inbox.MongoInboxTransactionRunner;
import io.bowline.mongodb.engine.move.MongoBrokerPlacementStore;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the effect of each message in MongoDB exactly once, however often it is delivered. The
 * handler works in the transaction that also records the message in the collection {@code
 * bowline_inbox}. A message that is recorded is acknowledged without a call of the handler.
 *
 * <pre>{@code
 * MongoInbox inbox = MongoInbox.in(client, "shop", "bean-service");
 * bowline.consumer("beans.deduct", "bean-service").start(inbox.handler(
 *     (message, session) -> beans.updateOne(session, filter, deduction)));
 * }</pre>
 *
 * <p>Only operations that are given the session are part of the transaction. After a conflict with
 * another transaction or a failover it is repeated as a whole, for up to 5 s, so the handler may be
 * called again. While conflicts last longer or MongoDB is down, the message is {@link Postponed},
 * which uses up no attempt. Only conflicts that outlast every transaction of the server, by default
 * after 2 min of repetitions, count as failures of the handler. A message is identified as by the
 * JDBC inbox. A TTL index deletes old records, so there is nothing to close. Thread-safe; methods
 * that change a setting return a new object for the same records.
 */
public final class MongoInbox {
  /** The shortest time for which messages are remembered without {@link #remembers}: 15 days. */
  public static final Duration DEFAULT_REMEMBERS = Duration.ofDays(15);

  /** The default {@link #timeout}: 30 s. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final String DESCRIPTION_IN_ERRORS = "The inbox in collection bowline_inbox";

  /** The longest configurable time: 10 years. Longer ones count as 10 years. */
  private static final Duration MAX_DURATION = Duration.ofDays(3_650);

  /**
   * The longest time that is allowed between recording a message in the inbox and committing its
   * effect: 1 hour.
   */
  private static final Duration MAX_HANDLER_TIME = Duration.ofHours(1);

  private final MongoStoreDatabase mongo;
  private final String group;
  private final StoreRetention retention;
  private final Duration timeout;
  private final @Nullable MongoTransactions transactionManager;
  private final MongoInboxTransactionRunner transactionRunner;
  private final HandlerStores stores;

  /** Processes a message in the transaction of the inbox. */
  @FunctionalInterface
  public interface MessageWork {
    /** Reads and writes with this session. It must not commit or abort; throwing aborts. */
    void handle(Received message, ClientSession session) throws Exception;

    /**
     * Work on decoded values. If the codec cannot read the body, the message is dead-lettered at
     * once.
     */
    static <T> MessageWork typed(Codec<T> codec, Typed<T> work) {
      Objects.requireNonNull(codec);
      Objects.requireNonNull(work);
      return (message, session) -> work.handle(message.body(codec), message, session);
    }

    /** Processes the value of a message in the transaction of the inbox. */
    @FunctionalInterface
    interface Typed<T> {
      /** Reads and writes with this session. It must not commit or abort; throwing aborts. */
      void handle(T value, Received message, ClientSession session) throws Exception;
    }
  }

  /** Processes messages in one transaction of the inbox. */
  @FunctionalInterface
  public interface BatchWork {
    /**
     * Reads and writes with this session. It must not commit or abort; throwing aborts.
     *
     * @param messages those that were not processed before, in their order; at least one
     */
    void handle(List<Received> messages, ClientSession session) throws Exception;
  }

  private MongoInbox(
      MongoStoreDatabase mongo,
      String group,
      @Nullable Duration remembers,
      Duration timeout,
      @Nullable MongoTransactions transactionManager) {
    this.mongo = mongo;
    this.group = group;
    this.retention = StoreRetention.of(remembers, DEFAULT_REMEMBERS, DESCRIPTION_IN_ERRORS);
    this.timeout = timeout;
    this.transactionManager = transactionManager;
    InboxDocuments records = new InboxDocuments(mongo, group, retention, MAX_HANDLER_TIME);
    this.transactionRunner =
        new MongoInboxTransactionRunner(
            mongo,
            records,
            transactionManager == null
                ? MongoInboxTransactionRunner.bowlineManagedTransactions(mongo, timeout)
                : transactionManager);
    this.stores =
        HandlerStores.inbox(
            retention,
            new HandlerStores.Database(
                transactionRunner,
                new MongoBrokerPlacementStore(mongo),
                HandlerStores.NO_PURGE,
                HandlerStores.ConsumerRegistry.of(
                    new OneGroupPerTopicCheck(DESCRIPTION_IN_ERRORS, group)::registerConsumer,
                    records::hasAny),
                /* allowsRetryStore= */ false,
                new MongoInboxGapStore(mongo, records),
                /* letters= */ null));
  }

  /**
   * An inbox for a group, in the replica set of the handlers' effects. That is not used before a
   * consumer starts, which fails if the server is standalone or {@link MongoSchema} has not run.
   *
   * @param client the one with which the handlers write
   * @param group the consumer's group; each group has its own messages. The name is stored data,
   *     like a table's: under a new one, processed messages take effect again
   * @throws IllegalArgumentException if the group is blank
   */
  public static MongoInbox in(MongoClient client, String database, String group) {
    return new MongoInbox(
        new MongoStoreDatabase(client, database, MongoStoreCollection.INBOX),
        Names.required("group", group),
        null,
        DEFAULT_TIMEOUT,
        null);
  }

  /**
   * Deletes the record of a processed message after this time, although a later duplicate then
   * takes effect again. The default is 15 days, or longer if the topic keeps messages for longer. A
   * change of either applies to messages that are processed after it.
   *
   * @throws IllegalArgumentException unless it is above 0
   */
  @CheckReturnValue
  public MongoInbox remembers(Duration minRetention) {
    if (minRetention.isNegative() || minRetention.isZero()) {
      throw new IllegalArgumentException(
          "remembers of an inbox is above 0, but it was " + minRetention);
    }
    return new MongoInbox(
        mongo,
        group,
        minRetention.compareTo(MAX_DURATION) < 0 ? minRetention : MAX_DURATION,
        timeout,
        transactionManager);
  }

  /**
   * The longest time for a transaction, including its handler. The default is 30 s. The server has
   * a limit too, by default 60 s. With {@link #transactions}, the manager's own timeout applies.
   *
   * @throws IllegalArgumentException unless it is from 1 ms to an hour
   */
  @CheckReturnValue
  public MongoInbox timeout(Duration transactionTimeout) {
    if (transactionTimeout.compareTo(Duration.ofMillis(1)) < 0
        || transactionTimeout.compareTo(MAX_HANDLER_TIME) > 0) {
      throw new IllegalArgumentException(
          "The timeout of an inbox is from 1 ms to an hour, but it was " + transactionTimeout);
    }
    return new MongoInbox(
        mongo, group, retention.setByUser(), transactionTimeout, transactionManager);
  }

  /**
   * Uses a manager for the transactions of the handlers. The default is transactions of its own.
   */
  @CheckReturnValue
  public MongoInbox transactions(MongoTransactions newManager) {
    return new MongoInbox(
        mongo, group, retention.setByUser(), timeout, Objects.requireNonNull(newManager));
  }

  /**
   * Wraps work in a handler that processes each message once, in a transaction of this inbox. Pass
   * the handler to a consumer's {@code start}.
   */
  public Handler handler(MessageWork work) {
    return new SingleHandlerAdapter(Objects.requireNonNull(work));
  }

  /**
   * A handler for {@code startBatches} and {@code startBatchesAcrossKeys}: all messages of a batch
   * in one transaction, except those that were processed before. If one fails, all are rolled back.
   */
  public BatchHandler batchHandler(BatchWork work) {
    return new BatchHandlerAdapter(Objects.requireNonNull(work));
  }

  /** How many duplicates the handlers of this object have received. */
  public long duplicates() {
    return transactionRunner.duplicateCount();
  }

  /** The common part of the inbox's single and batch handlers. */
  private abstract class InboxHandlerAdapter implements HandlerStores.InboxSource {
    final void processOnce(
        List<Received> messages, MongoInboxTransactionRunner.NewMessageHandler work)
        throws Exception {
      HandlerCallContext.registerStores(stores);
      // Any request to the broker is made now, and not in the transaction.
      messages.forEach(message -> retention.findTimeToLive(message.topic()));
      transactionRunner.processOnce(messages, work);
    }

    @Override
    public HandlerStores stores() {
      return stores;
    }
  }

  private final class SingleHandlerAdapter extends InboxHandlerAdapter implements Handler {
    private final MessageWork work;

    SingleHandlerAdapter(MessageWork work) {
      this.work = work;
    }

    @Override
    public void handle(Received message) throws Exception {
      processOnce(List.of(message), (_, session) -> work.handle(message, session));
    }
  }

  private final class BatchHandlerAdapter extends InboxHandlerAdapter implements BatchHandler {
    private final BatchWork work;

    BatchHandlerAdapter(BatchWork work) {
      this.work = work;
    }

    @Override
    public void handle(List<Received> messages) throws Exception {
      processOnce(messages, work::handle);
    }
  }
}
