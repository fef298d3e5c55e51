// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.event;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;

/**
 * Knows the very objects that listeners have received, since publishing one would loop.
 * Thread-safe.
 */
public final class ReceivedEventTracker {
  /** The events of the listener method that runs on this thread. */
  private static final ThreadLocal<@Nullable List<Object>> EVENTS_OF_CURRENT_CALL =
      new ThreadLocal<>();

  /**
   * Weak references to received events, so the set holds only those that the garbage collector has
   * not removed yet.
   */
  private static final Set<WeakIdentityReference> REMEMBERED_EVENTS = ConcurrentHashMap.newKeySet();

  private static final ReferenceQueue<Object> GARBAGE_COLLECTED_EVENTS = new ReferenceQueue<>();

  /**
   * Whether a class has constants, as enums and Kotlin's objects do, which any code may publish.
   */
  private static final ClassValue<Boolean> HAS_CONSTANT_INSTANCES =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return Enum.class.isAssignableFrom(type)
              || Stream.of(type.getDeclaredFields())
                  .anyMatch(one -> Modifier.isStatic(one.getModifiers()) && one.getType() == type);
        }
      };

  private ReceivedEventTracker() {}

  /** The values among the arguments of a listener method, also those in lists and messages. */
  public static Stream<Object> payloadsOfArgument(@Nullable Object argument) {
    if (argument instanceof List<?> several) {
      return several.stream().flatMap(ReceivedEventTracker::payloadsOfArgument);
    }
    if (argument instanceof Message<?> message) {
      return Stream.of(message.getPayload());
    }
    return argument == null ? Stream.of() : Stream.of(argument);
  }

  /** Marks an event as received for all threads, unless it may be a constant. */
  public static void remember(Object event) {
    for (Reference<?> gone = GARBAGE_COLLECTED_EVENTS.poll();
        gone != null;
        gone = GARBAGE_COLLECTED_EVENTS.poll()) {
      REMEMBERED_EVENTS.remove(gone);
    }
    if (!HAS_CONSTANT_INSTANCES.get(event.getClass())) {
      REMEMBERED_EVENTS.add(new WeakIdentityReference(event));
    }
  }

  /** Calls a listener method, and marks these events as received for its thread meanwhile. */
  public static <T> T callWithReceivedEvents(List<Object> events, Callable<T> method)
      throws Exception {
    EVENTS_OF_CURRENT_CALL.set(events);
    try {
      return method.call();
    } finally {
      EVENTS_OF_CURRENT_CALL.remove();
    }
  }

  static boolean wasReceivedByListener(Object event) {
    WeakIdentityReference identity = new WeakIdentityReference(event);
    List<Object> current = EVENTS_OF_CURRENT_CALL.get();
    return REMEMBERED_EVENTS.contains(identity)
        || (current != null && current.stream().anyMatch(identity::refersTo));
  }

  /**
   * A weak reference to a received event. It compares by identity, since an equal event may well be
   * a new one.
   */
  private static final class WeakIdentityReference extends WeakReference<Object> {
    private final int hash;

    WeakIdentityReference(Object event) {
      super(event, GARBAGE_COLLECTED_EVENTS);
      hash = System.identityHashCode(event);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      Object event = get();
      return this == other
          || (event != null
              && other instanceof WeakIdentityReference identity
              && identity.refersTo(event));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
