// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One call of the handler, with one or more messages of one lane. The messages stay at the front of
 * their queues until they are finished, and all those queues belong to the thread that has the
 * call.
 */
public final class HandlerInvocation {
  /** The key queue from which this handler call takes its first message. */
  public final KeyQueue queue;

  /** The first message of this handler call, which is also the first of its key queue. */
  public final InFlightMessage firstMessage;

  private List<InFlightMessage> messages;
  private List<KeyQueue> otherQueuesInBatch = List.of();

  /** That of the consumer; set before the handler runs. */
  public @Nullable BacklogForecast forecast;

  /** Whether the handler was not needed, since the messages were duplicates or unwanted. */
  public boolean handlerSkipped;

  /** How the database of the handler's inbox or version guard has failed; null if it has not. */
  public @Nullable String databaseFailure;

  /** Whether the inbox or version guard may have failed by waiting for another transaction. */
  public boolean mayHaveWaitedForLock;

  /** Whether the user's code gets its messages one at a time, in one transaction. */
  public boolean sharesTransaction;

  /** How many messages of a shared transaction were duplicates or unwanted. */
  public int skippedMessageCount;

  /** How many failures the circuit breaker had seen when the call was admitted. */
  public long breakerFailureCountAtAdmission;

  /** The number of the last failure that the default retries had seen when the call started. */
  public long failureNumberAtStart;

  /** Whether the call holds a permit of a concurrency limit that several consumers share. */
  public boolean hasSharedConcurrencyPermit;

  /** The wait before the next call, if this one's failure does not count against its message. */
  public Duration delayAfterUncountedFailure = Duration.ZERO;

  /** When the call started, by {@link System#nanoTime}; set only if there are metrics. */
  public long startNanos;

  public HandlerInvocation(KeyQueue queue, InFlightMessage firstMessage) {
    this.queue = queue;
    this.firstMessage = firstMessage;
    this.messages = List.of(firstMessage);
  }

  /** Adds messages of a queue. If it runs out of memory, nothing was added. */
  public void add(KeyQueue sourceQueue, List<InFlightMessage> addedMessages) {
    if (size() == 1) {
      messages = new ArrayList<>(messages);
      otherQueuesInBatch = new ArrayList<>();
    }
    if (sourceQueue != queue) {
      otherQueuesInBatch.add(sourceQueue);
    }
    try {
      messages.addAll(addedMessages);
    } catch (OutOfMemoryError scarce) {
      if (sourceQueue != queue) {
        otherQueuesInBatch.removeLast();
      }
      throw scarce;
    }
  }

  public int size() {
    return messages.size();
  }

  public List<InFlightMessage> messages() {
    return messages;
  }

  /**
   * The other key queues that have messages in this batch. Code that schedules one of them again
   * removes it from this list.
   */
  public List<KeyQueue> otherQueuesInBatch() {
    return otherQueuesInBatch;
  }

  /**
   * Whether this call has some of the messages of a larger call that failed, in search of the bad
   * one.
   */
  public boolean isSplitOfFailedBatch() {
    return size() > 1
        && firstMessage.attempts.batchSizeLimit() > 0
        && firstMessage.attempts.hasNoFailureOrDeferral();
  }

  /** Records in each message that the call starts or ends. */
  public void toggleRunning() {
    for (int i = 0; i < messages.size(); i++) {
      messages.get(i).toggleRunning();
    }
  }

  /** Forgets what earlier calls have committed for the messages. */
  public void forgetInboxCommits() {
    for (int i = 0; i < messages.size(); i++) {
      messages.get(i).inboxCommits = List.of();
    }
  }

  /** The messages as the handler gets them. */
  public List<Received> messagesForHandler() {
    return messages.stream().map(InFlightMessage::messageForNextAttempt).toList();
  }

  /** Finishes all messages. A revocation of their lane waits until the last one is reported. */
  public void finish() {
    if (size() == 1) {
      firstMessage.finish(ProcessingOutcome.HANDLED);
      return;
    }
    finishAsHandled(messages);
  }

  /**
   * Finishes the messages before the one that failed, which continues alone.
   *
   * @param countsAsAttempt whether the failure counts as an attempt of that message
   * @return false if the call has no such message
   */
  public boolean finishMessagesBeforeFailedOne(
      FailedInBatch batchFailure, boolean countsAsAttempt) {
    for (int i = 0; i < size(); i++) {
      InFlightMessage one = messages.get(i);
      if (batchFailure.isFailedMessage(one.message.id(), one.message.origin().position())) {
        one.attempts.recordFailureInBatch(countsAsAttempt ? batchFailure.failure() : null);
        finishAsHandled(messages.subList(0, i));
        return true;
      }
    }
    return false;
  }

  private void finishAsHandled(List<InFlightMessage> handled) {
    firstMessage.lane.beginWorkEvenIfClosed();
    try {
      handled.forEach(message -> message.finish(ProcessingOutcome.HANDLED));
    } finally {
      firstMessage.lane.endWork();
    }
  }
}
