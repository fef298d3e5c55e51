// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.spring.engine.codec.EventClassRegistry;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import io.bowline.spring.engine.event.OutboxAppendingEventListener;
import io.bowline.spring.engine.lifecycle.LateAppendCheck;
import io.bowline.spring.engine.transaction.append.AppendedEvents;
import io.bowline.spring.engine.transaction.append.JdbcOutboxWriter;
import io.bowline.spring.engine.transaction.append.OutboxWriter;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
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
    this(new JdbcOutboxWriter(outbox.name(), _ -> outbox, database, null), textAndBytesConverter());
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
        new JdbcOutboxWriter(outbox.name(), _ -> outbox, database, null), valueMessagesFor(codecs));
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
    return valueMessagesFor(type -> {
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
   * Appends a message; it is sent after the commit. In a callback after the end of a transaction,
   * such as a plain {@code @TransactionalEventListener}, it is committed at once. A crash between
   * the two commits then loses it, so prefer {@code phase = BEFORE_COMMIT}.
   *
   * @return its id, a new one if it has none
   * @throws IllegalStateException if there is no transaction, or it is read-only or in another
   *     database
   * @throws DataAccessException if the database fails
   * @throws io.bowline.outbox.TooManyPending if too many messages wait
   */
  public String append(Message message) {
    return append(List.of(message)).getFirst();
  }

  /**
   * Appends an event with the topic, the key and the type that its class declares by {@link
   * io.bowline.message.BowlineEvent}; see {@link #append(Message)}. Publishing it through Spring's
   * {@code ApplicationEventPublisher} does the same. An object that a transaction both appends and
   * publishes is stored once, and the second call throws an {@link IllegalStateException} if its
   * message has its own id, key, headers or body.
   *
   * @throws IllegalArgumentException if its class has no such declaration, its key is null, or it
   *     cannot be written
   */
  public String append(Object event) {
    try {
      return appendValue(event, toEventMessage(event), false);
    } catch (IllegalStateException refusal) {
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
    Message message = toEventMessage(event);
    if (AppendedEvents.canBeStoredTwice(event)) {
      TrackedTransaction.currentEvents().recordBuilt(event, message);
    }
    return message;
  }

  private Message toEventMessage(Object event) {
    return buildOrFailCommit(() -> messageConverter.toEventMessage(event));
  }

  /** Appends the message of a value, unless the transaction has stored it in the other way. */
  private String appendValue(Object value, Message message, boolean published) {
    OutboxWriter target = requireWritableTransaction();
    AppendedEvents events = TrackedTransaction.currentEvents();
    Object event = AppendedEvents.canBeStoredTwice(value) ? value : null;
    String storedId = findStoredId(events, event, message, published);
    if (storedId != null) {
      return storedId;
    }
    String id =
        logFailureAfterEnd(
            message,
            () ->
                published
                    ? target.appendPublishedEvent(message)
                    : target.append(List.of(message)).getFirst());
    if (event != null) {
      events.recordStored(writer.name(), event, message, id, published);
    }
    observeCommit();
    return id;
  }

  private @Nullable String findStoredId(
      AppendedEvents events, @Nullable Object event, Message message, boolean published) {
    return event == null
        ? null
        : buildOrFailCommit(() -> events.findId(writer.name(), event, message, published));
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
    return appendValue(value, withSerializedBody(message, value), false);
  }

  private Message withSerializedBody(Message message, Object value) {
    return buildOrFailCommit(() -> messageConverter.withSerializedBody(message, value));
  }

  private <T extends @Nullable Object> T buildOrFailCommit(Supplier<T> buildMessage) {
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
    OutboxWriter target = requireWritableTransaction();
    AppendedEvents events = TrackedTransaction.currentEvents();
    List<Appending> all = new ArrayList<>(messages.size());
    for (Message message : messages) {
      Object event = events.takeEventOf(message);
      all.add(new Appending(message, event, findStoredId(events, event, message, false)));
    }
    List<Message> fresh =
        all.stream().filter(one -> one.storedId == null).map(Appending::message).toList();
    Iterator<String> newIds =
        (fresh.isEmpty()
                ? target.append(fresh)
                : logFailureAfterEnd(fresh.getFirst(), () -> target.append(fresh)))
            .iterator();
    List<String> ids = new ArrayList<>(all.size());
    for (Appending one : all) {
      String id = one.storedId == null ? newIds.next() : one.storedId;
      if (one.storedId == null && one.event != null) {
        events.recordStored(writer.name(), one.event, one.message, id, false);
      }
      ids.add(id);
    }
    if (!fresh.isEmpty()) {
      observeCommit();
    }
    return List.copyOf(ids);
  }

  /**
   * A message of a list.
   *
   * @param event from which {@link #message(Object)} has built it
   * @param storedId under which publishing that event has stored it
   */
  private record Appending(Message message, @Nullable Object event, @Nullable String storedId) {}

  private void observeCommit() {
    Runnable observer = commitObserver;
    if (observer != null && TrackedTransaction.hasCurrentEnded()) {
      observer.run();
    } else if (observer != null) {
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
    return schedule(List.of(message), due).getFirst();
  }

  /**
   * Schedules messages for one time, in a few round trips, and returns their ids in order; see
   * {@link #schedule(Message, Instant)}. If an id is in use, none is scheduled.
   */
  public List<String> schedule(List<Message> messages, Instant due) {
    // Their events are not kept until the commit.
    messages.forEach(TrackedTransaction.currentEvents()::takeEventOf);
    return requireWritableTransaction().schedule(messages, due);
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
    appendValue(event, toEventMessage(event), true);
  }

  /** After the end of a transaction, Spring does not pass a failure on to its caller. */
  private <T> T logFailureAfterEnd(Message message, Supplier<T> append) {
    try {
      return append.get();
    } catch (RuntimeException failure) {
      if (TrackedTransaction.hasCurrentEnded()) {
        log.error(
            "A message for topic {} was appended after its transaction had ended, and may be lost."
                + " With @TransactionalEventListener(phase = BEFORE_COMMIT), such a failure rolls"
                + " the change back",
            LogSafeText.formatName(message.topic()),
            LogSafeText.escapeFailure(failure));
      }
      throw failure;
    }
  }

  private OutboxWriter requireWritableTransaction() {
    if (TrackedTransaction.hasCurrentEnded()) {
      return writer;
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
