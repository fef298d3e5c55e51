// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.event;

import io.bowline.message.engine.DeclaredEvent;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;
import org.springframework.messaging.Message;

/**
 * Appends each declared event that the application publishes to the outbox, on the publisher's
 * thread and so in its transaction. Spring Data publishes the events of an aggregate in the same
 * way. Thread-safe.
 */
public final class PublishedEvents implements ApplicationListener<ApplicationEvent>, Ordered {
  /** The arguments of the listener method that runs on this thread. */
  private static final ThreadLocal<@Nullable Object @Nullable []> RECEIVED = new ThreadLocal<>();

  private final Consumer<Object> outbox;

  public PublishedEvents(Consumer<Object> outbox) {
    this.outbox = outbox;
  }

  /** Calls a listener method, which must not publish the very events that it has received. */
  public static <T> T callWith(@Nullable Object[] arguments, Callable<T> method) throws Exception {
    RECEIVED.set(arguments);
    try {
      return method.call();
    } finally {
      RECEIVED.remove();
    }
  }

  @Override
  public void onApplicationEvent(ApplicationEvent published) {
    Object event =
        published instanceof PayloadApplicationEvent<?> wrapped ? wrapped.getPayload() : published;
    if (DeclaredEvent.ofValue(event).isEmpty()) {
      return;
    }
    if (event instanceof ApplicationEvent) {
      throw refuse(event, "its source would be sent too: do not extend ApplicationEvent");
    }
    if (isReceived(event)) {
      throw refuse(
          event,
          "this listener has received it, and would receive it again without end. To pass it on"
              + " within the service, publish it inside a record without @BowlineEvent");
    }
    outbox.accept(event);
  }

  private static boolean isReceived(Object event) {
    @Nullable Object[] arguments = RECEIVED.get();
    return arguments != null && Stream.of(arguments).anyMatch(one -> contains(one, event));
  }

  @SuppressWarnings("ReferenceEquality") // an equal event may well be a new one
  private static boolean contains(@Nullable Object argument, Object event) {
    if (argument instanceof List<?> batch) {
      return batch.stream().anyMatch(one -> contains(one, event));
    }
    return argument == event
        || (argument instanceof Message<?> message && message.getPayload() == event);
  }

  /** The error for an event that cannot reach the outbox. */
  public static IllegalStateException refuse(Object event, String why) {
    return new IllegalStateException(
        "An event of %s is not published, since it has @BowlineEvent and belongs in the outbox, but %s"
            .formatted(event.getClass().getName(), why));
  }

  /** An executor of the application's multicaster would lose the transaction. */
  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  /** First, so that an event is stored before those that other listeners publish in reply. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
