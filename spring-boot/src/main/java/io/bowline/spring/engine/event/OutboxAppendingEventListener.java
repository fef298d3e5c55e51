// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.event;

import io.bowline.message.engine.DeclaredEvent;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import java.util.function.Consumer;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Appends each declared event that the application publishes to the outbox, on the publisher's
 * thread and so in its transaction. Spring Data publishes the events of an aggregate in the same
 * way. Thread-safe.
 */
public final class OutboxAppendingEventListener
    implements ApplicationListener<ApplicationEvent>, Ordered {

  private final Consumer<Object> appendToOutbox;

  public OutboxAppendingEventListener(Consumer<Object> appendToOutbox) {
    this.appendToOutbox = appendToOutbox;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent published) {
    Object event =
        published instanceof PayloadApplicationEvent<?> wrapped ? wrapped.getPayload() : published;
    try {
      if (DeclaredEvent.ofValue(event).isPresent()) {
        appendEvent(event);
      }
    } catch (IllegalArgumentException | IllegalStateException refusal) {
      if (ClassUtils.isPresent(
          "org.springframework.transaction.TransactionManager", getClass().getClassLoader())) {
        TrackedTransaction.forbidCommitWithoutEvent(refusal);
      }
      throw refusal;
    }
  }

  private void appendEvent(Object event) {
    if (ReceivedEventTracker.wasReceivedByListener(event)) {
      throw notPublishedError(
          event,
          "a listener has received it, and would receive it again without end. To pass it on"
              + " within the service, publish it inside a record without @BowlineEvent. To send it"
              + " again, append it to the outbox");
    }
    appendToOutbox.accept(event);
  }

  /** The error for an event that cannot reach the outbox. */
  public static IllegalStateException notPublishedError(Object event, String why) {
    return new IllegalStateException(
        "An event of %s is not published, since it has @BowlineEvent and belongs in the outbox, but %s"
            .formatted(event.getClass().getName(), why));
  }

  /**
   * Returns false, so that Spring calls this listener on the publisher's thread. Another thread
   * would not have the publisher's transaction.
   */
  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  /**
   * This listener runs first, so that an event is stored before those that other listeners publish
   * in reply.
   */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
