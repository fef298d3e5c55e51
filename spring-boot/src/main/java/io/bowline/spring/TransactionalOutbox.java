// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.spring.engine.codec.EventClassRegistry;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.event.OutboxAppendingEventListener;
import io.bowline.spring.engine.lifecycle.LateAppendCheck;
import io.bowline.spring.engine.transaction.append.JdbcOutboxWriter;
import io.bowline.spring.engine.transaction.append.OutboxWriter;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Appends messages to an outbox in the current transaction of Spring: the change and its message
 * are committed together, or not at all.
 *
 * <pre>{@code
 * @Transactional
 * public void buy(Trade trade) {
 *   trades.save(trade);
 *   outbox.append(new Deduction(trade.user(), 100));   // its class has @BowlineEvent
 * }
 * }</pre>
 *
 * <p>If a call fails, or the database aborts the transaction after one, the commit fails too, even
 * if the exception was caught. Works with {@code JdbcTemplate}, JPA, JTA and Spring Data MongoDB.
 * Thread-safe.
 *
 * <p>An append inserts a row, and waits for no other transaction. With key sequences, the commit
 * numbers the messages, and waits only for other commits of their keys.
 *
 * <p>Not final only so that it can be injected with {@code @Lazy}.
 */
public class TransactionalOutbox {
  private static final Logger log = LoggerFactory.getLogger(TransactionalOutbox.class);

  private final OutboxWriter writer;
  private volatile ValueMessageConverter messageConverter;
  private volatile @Nullable Runnable commitObserver;

  /** The outbox that the application has passed to a constructor. */
  private @Nullable JdbcOutbox applicationSuppliedOutbox;

  /**
   * Appends to this outbox. It has no mapper, so its values are String or byte[].
   *
   * @param database that of the outbox
   */
  public TransactionalOutbox(JdbcOutbox outbox, DataSource database) {
    this(
        new JdbcOutboxWriter(outbox.name(), any -> outbox, database, null),
        textAndBytesConverter());
    applicationSuppliedOutbox = outbox;
  }

  /**
   * Appends messages and values to this outbox.
   *
   * @param database that of the outbox
   * @param codecs write the values; usually the bean of this type
   */
  public TransactionalOutbox(JdbcOutbox outbox, DataSource database, ValueCodecs codecs) {
    this(
        new JdbcOutboxWriter(outbox.name(), any -> outbox, database, null),
        valueMessagesFor(codecs));
    applicationSuppliedOutbox = outbox;
  }

  TransactionalOutbox(OutboxWriter writer, ValueMessageConverter messageConverter) {
    this.messageConverter = messageConverter;
    this.writer = writer;
  }

  /**
   * Lets an outbox bean that the application has created itself resolve placeholders in events'
   * topics and create those topics, as the starter's own bean does.
   */
  void useEventClasses(EventClassRegistry events) {
    messageConverter = messageConverter.withEventClasses(events);
  }

  void reportCommitsTo(LateAppendCheck check) {
    commitObserver = () -> check.warnIfRelayHasStopped(writer.name());
  }

  Optional<JdbcOutbox> applicationSuppliedOutbox() {
    return Optional.ofNullable(applicationSuppliedOutbox);
  }

  /** Returns a converter that takes only String and byte[] values. */
  static ValueMessageConverter textAndBytesConverter() {
    return valueMessagesFor(
        type -> {
          throw new IllegalStateException(
              "A value of %s is neither String nor byte[], and this outbox has no mapper: pass the bean ValueCodecs to its constructor"
                  .formatted(type.getTypeName()));
        });
  }

  private static ValueMessageConverter valueMessagesFor(ValueCodecs codecs) {
    return new ValueMessageConverter(
        new StaticListableBeanFactory(Map.of("codecs", codecs)).getBeanProvider(ValueCodecs.class));
  }

  /**
   * Appends a message; it is sent after the commit.
   *
   * @return its id, a new one if it has none
   * @throws IllegalStateException if there is no transaction, or it has ended, as in an event
   *     listener of phase {@code AFTER_COMMIT}, or is read-only or in another database
   * @throws DataAccessException if the database fails
   * @throws io.bowline.outbox.TooManyPending if too many messages wait
   */
  public String append(Message message) {
    return append(List.of(message)).get(0);
  }

  /**
   * Appends an event with the topic, the key and the type that its class declares by {@link
   * io.bowline.message.BowlineEvent}; see {@link #append(Message)}. Publishing it through Spring's
   * {@code ApplicationEventPublisher} does the same, so an event that is both appended and
   * published is sent twice, with a warning.
   *
   * @throws IllegalArgumentException if its class has no such declaration, its key is null, or it
   *     cannot be written
   */
  public String append(Object event) {
    try {
      return append(message(event));
    } catch (IllegalStateException refusal) {
      logIfTransactionHasEnded(event);
      TrackedTransaction.forbidCommitWithoutEvent(refusal);
      throw refusal;
    }
  }

  /**
   * The message that {@link #append(Object)} would append. Add an id or headers to it, or
   * {@linkplain #schedule(Message, Instant) schedule} it.
   *
   * @throws IllegalArgumentException as that method does
   */
  public Message message(Object event) {
    return toEventMessage(event, false);
  }

  private Message toEventMessage(Object event, boolean published) {
    Message message = buildOrFailCommit(() -> messageConverter.toEventMessage(event));
    TrackedTransaction.recordEvent(event, message.topic(), published);
    return message;
  }

  /**
   * Appends a message with this value as its body; see {@link #append(Message)}. A String or byte[]
   * is sent as it is. Any other value is written by the application's mapper, and its declared type
   * name or else the simple name of its class is the {@linkplain Message#type type} of the message,
   * unless that has one.
   *
   * @throws IllegalArgumentException if the value cannot be written
   */
  public String append(Message message, Object value) {
    String id = append(withSerializedBody(message, value));
    TrackedTransaction.recordEvent(value, message.topic(), false);
    return id;
  }

  private Message withSerializedBody(Message message, Object value) {
    return buildOrFailCommit(() -> messageConverter.withSerializedBody(message, value));
  }

  private Message buildOrFailCommit(Supplier<Message> buildMessage) {
    try {
      return buildMessage.get();
    } catch (RuntimeException unwritable) {
      // The caller may catch the exception, and would then commit its change without the message.
      if (TransactionSynchronizationManager.isActualTransactionActive()
          && !TrackedTransaction.hasCurrentEnded()) {
        writer.preventCommit(unwritable);
      }
      throw unwritable;
    }
  }

  /**
   * Appends a value for this topic; see {@link #append(Message, Object)}.
   *
   * @param key messages of one key stay in order; null for none
   */
  public String append(String topic, @Nullable String key, Object value) {
    return append(message(topic, key), value);
  }

  /** Appends a value with a {@linkplain #message key of any type}. */
  public String append(String topic, @Nullable Object key, Object value) {
    return append(message(topic, key), value);
  }

  /**
   * Starts a message with a key of any type, which {@code bowline.keys.serializer} writes. Without
   * a serializer, a key is a String, a UUID or a byte[].
   *
   * @param key null for none
   * @throws IllegalArgumentException if the key cannot be written
   */
  public Message message(String topic, @Nullable Object key) {
    return buildOrFailCommit(() -> messageConverter.newKeyedMessage(topic, key));
  }

  /** Appends several messages, in the order of the list; see {@link #append(Message)}. */
  public List<String> append(List<Message> messages) {
    List<String> ids = requireWritableTransaction().append(messages);
    if (!ids.isEmpty()) {
      observeCommit();
    }
    return ids;
  }

  private void observeCommit() {
    Runnable observer = commitObserver;
    if (observer != null) {
      TrackedTransaction.current().setCommitObserver(observer);
    }
  }

  /**
   * Schedules a message; after the commit it is sent when it is due, as {@link JdbcOutbox#schedule}
   * describes. Needs {@code bowline.outbox.scheduling=true}, and a SQL database.
   *
   * @param due by the database's clock; a time in the past means at once
   * @return its id, a new one if it has none
   * @throws IllegalArgumentException if a message with this id is scheduled, the time is in the
   *     year 3000 or later, or body and headers have more than 4 MiB
   * @throws IllegalStateException without scheduling, and as for {@link #append(Message)}
   * @throws DataAccessException if the database fails
   */
  public String schedule(Message message, Instant due) {
    return requireWritableTransaction().schedule(message, due);
  }

  /**
   * Schedules a message with this value as its body; see {@link #schedule(Message, Instant)} and
   * {@link #append(Message, Object)}.
   */
  public String schedule(Message message, Object value, Instant due) {
    return schedule(withSerializedBody(message, value), due);
  }

  /**
   * Schedules a value for this topic; see {@link #schedule(Message, Object, Instant)}.
   *
   * @param key null for none
   */
  public String schedule(String topic, @Nullable String key, Object value, Instant due) {
    return schedule(message(topic, key), value, due);
  }

  /**
   * Changes the due time of a message. Time and errors are as for {@link #schedule(Message,
   * Instant)}.
   *
   * @return false, and nothing is changed, if the message is released, cancelled or unknown
   */
  public boolean reschedule(String id, Instant due) {
    return requireWritableTransaction().reschedule(id, due);
  }

  /**
   * Cancels a scheduled message. Errors are as for {@link #schedule(Message, Instant)}.
   *
   * @return true if the message is never sent, provided that the transaction commits; false if it
   *     is released, cancelled or unknown
   */
  public boolean cancel(String id) {
    return requireWritableTransaction().cancel(id);
  }

  /** Appends an event that was published through Spring. */
  void appendPublished(Object event) {
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      throw OutboxAppendingEventListener.notPublishedError(
          event,
          "there is no transaction. Publish it in a method with @Transactional that is called from"
              + " another class, or send it at once with BowlineSender");
    }
    logIfTransactionHasEnded(event);
    requireWritableTransaction().appendPublishedEvent(toEventMessage(event, true));
    observeCommit();
  }

  /**
   * Logs an error for an event that is published after its transaction has ended, since Spring then
   * does not pass the refusal on to the caller of the commit.
   */
  private static void logIfTransactionHasEnded(Object event) {
    if (TrackedTransaction.hasCurrentEnded()) {
      log.error(
          "An event of {} is not sent, since {}, or give the method @Transactional(propagation ="
              + " REQUIRES_NEW)",
          event.getClass().getName(),
          TrackedTransaction.ALREADY_ENDED_MESSAGE);
    }
  }

  private OutboxWriter requireWritableTransaction() {
    if (TrackedTransaction.hasCurrentEnded()) {
      throw notWrittenError(TrackedTransaction.ALREADY_ENDED_MESSAGE);
    }
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      throw notWrittenError(
          "there is no transaction. Call it in a method with @Transactional, from another class:"
              + " Spring begins no transaction for calls within a class");
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw notWrittenError("the transaction is read-only. Call it in one that is not");
    }
    return writer;
  }

  private IllegalStateException notWrittenError(String why) {
    return new IllegalStateException(
        "Nothing was written to outbox " + writer.name() + ", since " + why);
  }
}
