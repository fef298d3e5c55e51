// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import io.bowline.engine.FailedInBatch;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One call of the handler, with one or more messages of one lane. The messages stay at the front of
 * their queues until they are finished, and all those queues belong to the thread that has the
 * call.
 */
public final class Call {
  /** The queue that leads this call. */
  public final KeyQueue queue;

  /** The first message of the queue that leads this call. */
  public final InFlightMessage first;

  private List<InFlightMessage> messages;
  private List<KeyQueue> joined = List.of();

  /** Whether the handler was not needed, since the messages were duplicates or unwanted. */
  public boolean skipped;

  /** Whether the user's code gets its messages one at a time, in one transaction. */
  public boolean sharesTransaction;

  /** How many messages of a shared transaction were duplicates or unwanted. */
  public int skippedMessages;

  /** How many failures the circuit breaker had seen when the call was admitted. */
  public long failuresBefore;

  /** Whether the call holds a permit of a concurrency limit that several consumers share. */
  public boolean hasPermit;

  /** The wait before the next call, if this one's failure does not count against its message. */
  public Duration waitIfExcused = Duration.ZERO;

  /** When the call started, by {@link System#nanoTime}; set only if there are metrics. */
  public long began;

  public Call(KeyQueue queue, InFlightMessage first) {
    this.queue = queue;
    this.first = first;
    this.messages = List.of(first);
  }

  /** Adds messages of a queue. If it runs out of memory, nothing was added. */
  public void add(KeyQueue from, List<InFlightMessage> more) {
    if (size() == 1) {
      messages = new ArrayList<>(messages);
      joined = new ArrayList<>();
    }
    if (from != queue) {
      joined.add(from);
    }
    try {
      messages.addAll(more);
    } catch (OutOfMemoryError scarce) {
      if (from != queue) {
        joined.remove(joined.size() - 1);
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
   * The other queues with messages in the call. Whoever passes one on removes it from this list.
   */
  public List<KeyQueue> joined() {
    return joined;
  }

  /**
   * Whether this call has some of the messages of a larger call that failed, in search of the bad
   * one.
   */
  public boolean narrowsDownFailure() {
    return size() > 1 && first.attempts.callLimit() > 0 && first.attempts.isFresh();
  }

  /** Records in each message that the call starts or ends. */
  public void step() {
    for (int i = 0; i < messages.size(); i++) {
      messages.get(i).step();
    }
  }

  /** The messages as the handler gets them. */
  public List<Received> attempts() {
    return messages.stream().map(InFlightMessage::attempt).toList();
  }

  /** Finishes all messages. A revocation of their lane waits until the last one is reported. */
  public void finish() {
    if (size() == 1) {
      first.finish(Ending.HANDLED);
      return;
    }
    finish(messages);
  }

  /**
   * Finishes the messages before the one that failed, which continues alone.
   *
   * @param counts whether the failure counts as an attempt of that message
   * @return false if the call has no such message
   */
  public boolean finishBefore(FailedInBatch named, boolean counts) {
    for (int i = 0; i < size(); i++) {
      InFlightMessage one = messages.get(i);
      if (named.isAt(one.message.id(), one.message.origin().position())) {
        one.attempts.failedInBatch(counts ? named.failure() : null);
        finish(messages.subList(0, i));
        return true;
      }
    }
    return false;
  }

  private void finish(List<InFlightMessage> handled) {
    first.lane.retain();
    try {
      handled.forEach(message -> message.finish(Ending.HANDLED));
    } finally {
      first.lane.end();
    }
  }
}
