// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.Received;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets an inbox, outbox or producer reach the consumer whose handler is running on this thread,
 * whatever code of the user lies between them. Outside a handler its methods do nothing.
 */
public final class HandlerCallContext {
  private static final ThreadLocal<@Nullable CallingConsumer> CURRENT_CONSUMER =
      new ThreadLocal<>();

  /**
   * The consumer whose handler runs on the current thread. The static methods of the enclosing
   * class delegate to it.
   */
  public interface CallingConsumer {
    void registerStores(HandlerStores stores);

    @Nullable CommitWatch commitWatch();

    void recordHandlerSkipped();

    void recordFiltered(Received message);

    void recordHandlerReturned();

    void recordDatabaseFailure(String description);

    void recordPossibleLockWait();

    void warnOfSeparateTransaction(String outbox, boolean joinsManagedTransaction, String remedy);

    @Nullable Class<?> fatalClassOf(Throwable failure);

    @Nullable String dedupeIdHeader();

    DeliveryHistory historyOf(Received message);

    boolean wouldSkipAsDuplicate(
        String topic, String id, Map<String, String> headers, @Nullable String tag);

    boolean readsFromBroker(String address);

    boolean savesProgress();

    @Nullable HandlerBacklog findBacklog(Duration soleOwnership);
  }

  private HandlerCallContext() {}

  /** Marks the start of a handler call on this thread, or its end if the argument is null. */
  public static void set(@Nullable CallingConsumer consumer) {
    CURRENT_CONSUMER.set(consumer);
  }

  /** What to {@link #set} on a thread that works for this one; null outside a handler. */
  public static @Nullable CallingConsumer current() {
    return CURRENT_CONSUMER.get();
  }

  /**
   * The messages behind this call. Null if there are none, or if another call may have or have had
   * its message.
   *
   * @param soleOwnership for how long after an assignment an earlier owner may still run a handler
   */
  public static @Nullable HandlerBacklog findBacklog(Duration soleOwnership) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer == null ? null : consumer.findBacklog(soleOwnership);
  }

  /**
   * Notifies the calling consumer that an inbox or version guard is about to run. The consumer
   * checks each once.
   *
   * @throws RuntimeException if it must not run for this consumer
   */
  public static void registerStores(HandlerStores stores) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    if (consumer != null) {
      consumer.registerStores(stores);
    }
  }

  /** Null outside a handler, and if no broker would deliver the call's messages again. */
  public static @Nullable CommitWatch commitWatch() {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer == null ? null : consumer.commitWatch();
  }

  /**
   * Records that all messages of this call were skipped before the user's handler, so that its
   * success does not count as the end of an outage.
   */
  public static void recordHandlerSkipped() {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    if (consumer != null) {
      consumer.recordHandlerSkipped();
    }
  }

  /** Records that one of Bowline's filters keeps a message of this call from the user's handler. */
  public static void recordFiltered(Received message) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    if (consumer != null) {
      consumer.recordFiltered(message);
    }
  }

  /**
   * Records that an inbox or version guard postpones this call because its database fails, so that
   * health and the alerts name the database and not the handler.
   *
   * @param description the failure's class and codes; health shows it, so it has no other text
   */
  public static void recordDatabaseFailure(String description) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    if (consumer != null) {
      consumer.recordDatabaseFailure(description);
    }
  }

  /**
   * Records that this call may have failed by waiting for another transaction. If the database
   * failed before, that may be a commit which still hangs, so the failure is not known to be over.
   */
  public static void recordPossibleLockWait() {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    if (consumer != null) {
      consumer.recordPossibleLockWait();
    }
  }

  /**
   * Warns, once for each consumer, if {@code inTransaction} of an outbox commits separately from
   * the inbox or version guard of this call.
   *
   * @param joinsManagedTransaction whether the outbox joins a transaction that a manager has begun
   * @param remedy the call that appends in the handler's transaction
   */
  public static void warnOfSeparateTransaction(
      String outbox, boolean joinsManagedTransaction, String remedy) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    if (consumer != null) {
      consumer.warnOfSeparateTransaction(outbox, joinsManagedTransaction, remedy);
    }
  }

  /**
   * The header by which the consumer recognises duplicates; null for none, and outside a handler.
   */
  public static @Nullable String dedupeIdHeader() {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer == null ? null : consumer.dedupeIdHeader();
  }

  /** How this message of the call was delivered; for the first time outside a call. */
  public static DeliveryHistory historyOf(Received message) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer == null ? DeliveryHistory.FIRST : consumer.historyOf(message);
  }

  /**
   * Whether the consumer would skip such a message as a duplicate of one that it is handling.
   *
   * @param id empty if the message gets a new one
   */
  public static boolean wouldSkipAsDuplicate(
      String topic, String id, Map<String, String> headers, @Nullable String tag) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer != null && consumer.wouldSkipAsDuplicate(topic, id, headers, tag);
  }

  /** Whether the consumer is connected to the broker at this address. */
  public static boolean readsFromBroker(String address) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer != null && consumer.readsFromBroker(address);
  }

  /** Whether the consumer saves its progress in a gap store; false outside a handler. */
  public static boolean savesProgress() {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer != null && consumer.savesProgress();
  }

  /** The class by which the consumer's settings make a failure fatal; null if none does. */
  public static @Nullable Class<?> fatalClassOf(Throwable failure) {
    CallingConsumer consumer = CURRENT_CONSUMER.get();
    return consumer == null ? null : consumer.fatalClassOf(failure);
  }

  /** Whether this thread runs a call of a handler. */
  public static boolean isInCall() {
    return CURRENT_CONSUMER.get() != null;
  }
}
