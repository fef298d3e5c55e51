// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.engine.failure.AttemptNotRecorded;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Counts each attempt in a store before the handler is called. A batch is counted only while it is
 * processed: if it is redelivered with an attempt that never ended, one of its messages may have
 * crashed the process, and they are processed one by one. Called by handler threads.
 */
public final class AttemptCounter {

  private final AttemptStore store;
  private final Retry retry;
  private final String group;
  private final Function<Received, String> databaseOf;
  private final ThrottledLog throttledLog = new ThrottledLog(AttemptCounter.class);

  public AttemptCounter(
      AttemptStore store, Retry retry, String group, Function<Received, String> databaseOf) {
    this.store = store;
    this.retry = retry;
    this.group = group;
    this.databaseOf = databaseOf;
  }

  /**
   * Counts the start of an attempt in the store.
   *
   * @throws AttemptNotRecorded if the store does not count it: the handler must not be called
   * @throws AttemptsExhausted if there were enough attempts, or more than one for a batch
   */
  public void beginAttempt(HandlerInvocation call) {
    InFlightMessage inFlight = call.firstMessage;
    List<AttemptKey> keys = toAttemptKeys(call.messages());
    List<Integer> counts = incrementStoredCounts(keys);
    if (keys.size() == 1) {
      int before = counts.getFirst() - 1;
      inFlight.attempts.setAttemptsCountedByStore(before + 1);
      if (!retry.allowsAfter(before)) {
        inFlight.attempts.setAttemptsCountedByStore(before);
        throw new AttemptsExhausted(before);
      }
    } else if (counts.stream().anyMatch(count -> count > 1)) {
      throw new AttemptsExhausted(1); // this attempt is subtracted when the call ends
    }
  }

  private List<Integer> incrementStoredCounts(List<AttemptKey> keys) {
    List<Integer> counts;
    try {
      counts = List.copyOf(store.begin(keys));
    } catch (RuntimeException | Error failure) { // the store may be user code
      throw new AttemptNotRecorded(failure);
    }
    if (counts.size() != keys.size() || counts.stream().anyMatch(count -> count < 1)) {
      throw new AttemptNotRecorded(
          new IllegalStateException("it answered " + counts + " for " + keys.size() + " messages"));
    }
    return counts;
  }

  /** Removes the counts of a message. */
  public void clearAttempts(InFlightMessage inFlight) {
    updateStoreOrWarn("clear", List.of(inFlight), store::clear);
  }

  /**
   * A call has ended. Failures that do not count are subtracted; so are those of a batch, which
   * evidently did not crash the process.
   */
  public void onCallEnded(
      HandlerInvocation call, @Nullable Throwable failure, boolean countsAgainstMessage) {
    if (failure == null) {
      updateStoreOrWarn("clear", call.messages(), store::clear);
    } else if (!(failure instanceof Deferral)
        && (!countsAgainstMessage || Deferral.isDeferredByHandler(failure) || call.size() > 1)) {
      call.firstMessage.attempts.decrementAttemptsCountedByStore();
      updateStoreOrWarn("forgive", call.messages(), store::forgive);
    }
  }

  private void updateStoreOrWarn(
      String operationName,
      List<InFlightMessage> messages,
      Consumer<List<AttemptKey>> storeOperation) {
    try {
      storeOperation.accept(toAttemptKeys(messages));
    } catch (RuntimeException | Error failure) { // at worst, too many attempts are counted
      throttledLog.warnFor(
          operationName,
          "The attempt store could not {} the attempts of {}: if it is redelivered, too many are"
              + " counted",
          operationName,
          messages.getFirst().describeForLog(),
          failure);
    }
  }

  private List<AttemptKey> toAttemptKeys(List<InFlightMessage> messages) {
    return messages.stream().map(this::toAttemptKey).toList();
  }

  private AttemptKey toAttemptKey(InFlightMessage inFlight) {
    Received message = inFlight.message;
    String database = databaseOf.apply(message);
    String id = message.formerId().orElseGet(message::id); // as the stored counts are
    return new AttemptKey(message.topic(), group, database.isEmpty() ? id : database + " " + id);
  }
}
