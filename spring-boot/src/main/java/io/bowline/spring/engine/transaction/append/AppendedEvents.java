// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.message.engine.DeclaredEvent;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The event objects that one transaction has stored, so that one which is both appended and
 * published is stored once. It holds them weakly, so that an import does not stay in memory. For
 * the thread of the transaction.
 */
public final class AppendedEvents {
  /** Those of a committed transaction, whose callback has begun this one. */
  private final @Nullable AppendedEvents committed;

  private final Map<EventKey, Stored> stored = new HashMap<>();
  private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

  /** The events whose messages the application has got, and has not passed back yet. */
  private final Map<Content, Queue<Object>> built = new HashMap<>();

  private long storedCount;

  private record Stored(String id, boolean published, long bodySum, int envelopeHash, long index) {}

  /** What stays the same when the application adds an id or headers to a message. */
  private record Content(String topic, ByteBuffer body) {
    static Content of(Message message) {
      return new Content(message.topic(), ByteBuffer.wrap(message.body()));
    }
  }

  AppendedEvents(@Nullable AppendedEvents committed) {
    this.committed = committed;
  }

  /** Publishing sends only declared events, and a constant stands for many. */
  public static boolean canBeStoredTwice(Object value) {
    return !(value instanceof Enum<?>) && DeclaredEvent.ofValue(value).isPresent();
  }

  public void recordBuilt(Object event, Message message) {
    built.computeIfAbsent(Content.of(message), _ -> new ArrayDeque<>(1)).add(event);
  }

  /** Forgets and returns the event from which this message was built; null if there is none. */
  public @Nullable Object takeEventOf(Message message) {
    Queue<Object> events = built.isEmpty() ? null : built.get(Content.of(message));
    if (events == null) {
      return null;
    }
    if (events.size() == 1) {
      built.remove(Content.of(message));
    }
    return events.remove();
  }

  /**
   * The id under which the other way has stored this event; null if it is still to be stored.
   *
   * @throws IllegalStateException if this message has something that the stored one lacks
   */
  public @Nullable String findId(String outbox, Object event, Message message, boolean published) {
    Stored first = stored.get(new EventKey(event, outbox, message.topic(), null));
    if (first == null) {
      return committed == null ? null : committed.findId(outbox, event, message, published);
    }
    if (first.published == published) {
      return null;
    }
    boolean hasOwnEnvelope =
        !published
            && (!message.id().orElse(first.id).equals(first.id)
                || envelopeHashOf(message) != first.envelopeHash);
    if (hasOwnEnvelope || bodySumOf(message) != first.bodySum) {
      throw new IllegalStateException(
          "An event of %s was both published and appended, and topic %s is to get it once. But the second message has its own id, key, headers or body, which would be lost. Remove one of the two calls"
              .formatted(event.getClass().getName(), LogSafeText.formatName(message.topic())));
    }
    return first.id;
  }

  public void recordStored(
      String outbox, Object event, Message message, String id, boolean published) {
    for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
      stored.remove(gone);
    }
    stored.put(
        new EventKey(event, outbox, message.topic(), collected),
        new Stored(id, published, bodySumOf(message), envelopeHashOf(message), storedCount++));
  }

  private static long bodySumOf(Message message) {
    CRC32C sum = new CRC32C();
    sum.update(message.body());
    return sum.getValue();
  }

  private static int envelopeHashOf(Message message) {
    return Objects.hash(message.key(), message.headers());
  }

  long storedCount() {
    return storedCount;
  }

  /** Forgets what a rollback has removed: all that was stored after the count had this value. */
  void forgetSince(long count) {
    stored.values().removeIf(one -> one.index >= count);
  }

  /** Compares by identity, since an equal event may well be a new one. */
  private static final class EventKey extends WeakReference<Object> {
    private final int hash;
    private final String outbox;
    private final String topic;

    EventKey(Object event, String outbox, String topic, @Nullable ReferenceQueue<Object> queue) {
      super(event, queue);
      this.hash = System.identityHashCode(event);
      this.outbox = outbox;
      this.topic = topic;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      Object event = get();
      return this == other
          || (event != null
              && other instanceof EventKey key
              && key.refersTo(event)
              && key.outbox.equals(outbox)
              && key.topic.equals(topic));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
