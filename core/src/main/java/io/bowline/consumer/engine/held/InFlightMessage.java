// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import io.bowline.engine.UserText;
import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A delivery from its arrival to its acknowledgement, or the first one of a batch. Unless noted,
 * only the thread that runs its queue changes it.
 */
public final class InFlightMessage {
  public final Delivery delivery;
  public final LaneMessages lane;
  public final Received message;
  private final Consumer<InFlightMessage> finished;

  /** Whether work on it has started on its lane and not ended. */
  private boolean begun;

  /** Whether it was passed to the polling thread to be acknowledged. */
  private boolean done;

  /** Earlier deliveries that never reached the handler, and so are no attempts. */
  public int deliveriesUnseen;

  /** Calls of the handler that failed. */
  public int calls;

  /** Failed calls for a batch that was then split: they do not count for the limit. */
  private int forgiven;

  /** How many attempts the store has counted, in all processes; 0 without a store. */
  public int recorded;

  /** How often it was deferred, by a store or by its handler. */
  public int deferrals;

  /** Its handler succeeded, but the dedupe store has not recorded that. */
  public boolean tookEffect;

  private boolean alone;

  /** The most messages of its next batch, after a batch across keys failed with it; else 0. */
  private int splitTo;

  /** It was the first message of a batch across keys that failed. */
  public boolean ledFailedBatch;

  /** The other messages of its batch, in order; they are not in their queue meanwhile. */
  public List<InFlightMessage> followers = List.of();

  /** Attempts to send its dead letter that were not confirmed. */
  public int deadLetterSends;

  /** Its queue, set before it asks at the gate, from where a batch across keys may take it. */
  public @Nullable KeyQueue queue;

  /** The gate has admitted it and need not be asked again. */
  public boolean admitted;

  /**
   * The last call of its handler failed. If it is finished all the same, its dead letter was
   * confirmed.
   */
  public boolean failedLast;

  /** The class of what the last failed call threw; null if none has failed. */
  public @Nullable Class<?> lastFailure;

  /** Its handler deferred it behind others of its key, and none of them has succeeded since. */
  public boolean outOfTurn;

  /** The decision of the load shedder. */
  public Shedding shedding = Shedding.NOT_YET;

  /** Whether a message is diverted. */
  public enum Shedding {
    NOT_YET,
    KEPT,
    SHED
  }

  /** It went to the dead letters without a call of its handler, after an earlier one of its key. */
  public boolean followed;

  /** It was moved into the retry store. */
  public boolean stored;

  /** Its queue waits for an answer of the retry store. */
  public boolean awaitsStore;

  /** Its tag did not pass the filter. */
  public boolean filtered;

  /** It is a watermark, which no handler sees. */
  public boolean skipped;

  /** The subscription has accepted it; confined to the polling thread. */
  public boolean acknowledged;

  /** Values of {@link System#nanoTime}, set only if there are metrics. */
  public long arrived;

  public long callBegan;

  /** Counts starts and ends of handler calls: odd while one runs. */
  private volatile int steps;

  /**
   * The message that was finished before it, and how many there are in this list; after the list
   * was taken, the one finished after it.
   */
  @Nullable InFlightMessage finishedBefore;

  int finishedTogether;

  /** The older and the newer message of its lane; confined to the polling thread. */
  @Nullable InFlightMessage previous;

  public @Nullable InFlightMessage next;

  boolean listed;

  int size;
  long number;

  /** What the last scan for long-running handlers saw, and when. */
  public int stepsSeen;

  public long callSeen;
  public boolean failureWasSeen;
  public long failureSeen;

  /**
   * @param finished called on a handler thread when the message is to be acknowledged
   */
  public InFlightMessage(
      Delivery delivery, LaneMessages lane, Received message, Consumer<InFlightMessage> finished) {
    this.delivery = delivery;
    this.lane = lane;
    this.message = message;
    this.finished = finished;
  }

  /** A call of its handler starts or ends. */
  public void step() {
    int next = steps + 1; // only one thread at a time works on it
    steps = next;
  }

  public int steps() {
    return steps;
  }

  /** Whether it has failed or was deferred, and is not done: its key waits for it. */
  public boolean isFailing() {
    return (calls > 0 || deferrals > 0 || deadLetterSends > 0) && !done;
  }

  /** Whether its handler is running. */
  public boolean isRunning() {
    return steps % 2 != 0;
  }

  /** Starts work on it; false if its lane is no longer assigned. */
  public boolean begin() {
    begun = lane.begin();
    return begun;
  }

  /** Ends work on it for now. */
  public void end() {
    if (begun) {
      begun = false;
      lane.end();
    }
  }

  /** Resets its state after the engine failed while working on it. */
  public void restored() {
    if (isRunning()) {
      step();
    }
    end();
  }

  /** It is done, with its batch: processed, or its dead letter confirmed. */
  public void finish() {
    report();
    for (InFlightMessage follower : followers) {
      follower.report();
    }
    end();
  }

  /** It is done without a handler, since its tag is unwanted. */
  public void filterOut() {
    filtered = true;
    finish();
  }

  private void report() {
    if (!done) {
      finished.accept(this);
      done = true;
    }
  }

  /** A call of the handler failed. */
  public void failed() {
    calls++;
    followers.forEach(InFlightMessage::failed);
  }

  /** Its batch was split: from now on it is processed alone, with all its attempts. */
  public void alone() {
    alone = true;
    forgiven = calls;
    recorded = 0;
    followers = List.of();
  }

  /** Its batch across keys failed, which uses up no attempt: the next has at most this size. */
  public void splitTo(int most) {
    splitTo = most;
    failedLast = false;
  }

  /** Whether a batch across keys failed with it. */
  public boolean wasSplit() {
    return splitTo > 0;
  }

  /** The most messages of a batch across keys with it, if batches have up to this many. */
  public int largestBatch(int most) {
    if (!joinsBatches() || deferrals > 0) {
      return 1;
    }
    return wasSplit() ? splitTo : most;
  }

  /** Whether it may join a batch: it is new. */
  public boolean joinsBatches() {
    return !alone && !done && calls == 0;
  }

  /** Whether the next message may join its batch: it came by the same lane, and was split alike. */
  public boolean isFollowedBy(@Nullable InFlightMessage next) {
    return next != null && next.lane == lane && next.splitTo == splitTo && next.joinsBatches();
  }

  /** Failed calls that count for the limit. */
  public int countedCalls() {
    return Math.max(calls - forgiven, recorded);
  }

  /** Whether it and its whole batch are finished; the last message of a batch is finished last. */
  public boolean isDone() {
    return followers.isEmpty() ? done : followers.get(followers.size() - 1).done;
  }

  /**
   * The message for the next call of the handler, with the attempts that the broker and this
   * consumer have counted.
   */
  public Received attempt() {
    return message.atAttempt(Math.max(deliveries() + calls, recorded));
  }

  private int deliveries() {
    return Math.max(1, delivery.attempt() - deliveriesUnseen);
  }

  /** The messages of its batch for the next call of the handler. */
  public List<Received> attempts() {
    List<Received> all = new ArrayList<>(1 + followers.size());
    all.add(attempt());
    followers.forEach(follower -> all.add(follower.attempt()));
    return Collections.unmodifiableList(all);
  }

  /** The message at the attempt that failed last. */
  public Received lastAttempt() {
    return message.atAttempt(Math.max(deliveries() + calls - 1, recorded));
  }

  /**
   * The message that was finished after it. The link is removed, so that no message keeps others in
   * memory.
   */
  public @Nullable InFlightMessage takeNextFinished() {
    InFlightMessage after = finishedBefore;
    finishedBefore = null;
    return after;
  }

  /** Whether it is done without having been processed: dead-lettered, diverted or stored. */
  public boolean isSetAside() {
    return failedLast || stored || shedding == Shedding.SHED;
  }

  /** Whether it comes from the retry store, not from the broker. */
  public boolean isFromStore() {
    return lane.isPart();
  }

  /** Its position among the messages of its assignment, from 1. */
  public long number() {
    return number;
  }

  /** Its bytes, as they were counted at its arrival. */
  public int size() {
    return size;
  }

  /** The message with its place, for logs. */
  public String about() {
    return "Message "
        + UserText.escaped(message.id())
        + " of "
        + message.topic()
        + " lane "
        + message.origin().lane()
        + " position "
        + message.origin().position();
  }
}
