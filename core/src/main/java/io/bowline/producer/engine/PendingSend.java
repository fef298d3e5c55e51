// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.message.LaneNumber;
import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.lane.KeyQueue;
import io.bowline.producer.engine.lane.LaneSender;
import io.bowline.producer.engine.metrics.SendObservation;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * A message between {@code send} and its outcome. Guarded by the lock of its lane, except for final
 * fields and where noted.
 */
public final class PendingSend implements SendCallback {
  private static final AtomicIntegerFieldUpdater<PendingSend> COMPLETING =
      AtomicIntegerFieldUpdater.newUpdater(PendingSend.class, "completing");
  private static final AtomicIntegerFieldUpdater<PendingSend> COUNTED =
      AtomicIntegerFieldUpdater.newUpdater(PendingSend.class, "counted");

  public final Message message;
  public final @Nullable String key;
  public final String id;
  public final SendAttempts attempts;

  /**
   * Bytes of its body. Kept here because reading them from the message would cost the thread that
   * ends the send a cache miss.
   */
  public final int size;

  /** Null if sends are not observed. */
  private @Nullable SendObservation observation;

  /** When send was called, in nanoseconds of the engine's clock. */
  final long began;

  final SendFuture future = new SendFuture(this);

  /** The message with its headers and lane, the same at every attempt; null before the first. */
  public @Nullable Outgoing outgoing;

  /** The number of its key as written in the header, while it has one. */
  public @Nullable KeyNumber keyNumber;

  /** The same number, as soon as it is assigned; 0 for none. */
  public long number;

  /** Whether it was sent before under that number; written before it reaches its lane. */
  public boolean again;

  /** Its number in the lane, with what the header says about other numbers. */
  public @Nullable LaneNumber laneNumber;

  /** The same number; 0 before it is assigned and after the outcome. */
  public long laneSequence;

  /** The digest of its body; written before it reaches its lane. */
  public long digest;

  /** The queue of its key; null for a message without a key, and before it reaches its lane. */
  public @Nullable KeyQueue queue;

  /** The next message that waits in the same queue. */
  public @Nullable PendingSend next;

  public State state = State.WAITING;

  /** When the last attempt started, in nanoseconds of the engine's clock. */
  public long tryBegan;

  /** The same, or when an earlier attempt of another message was last confirmed after that. */
  public long progressAt;

  /** Its place among the messages that reached its lane. */
  public long arrival;

  /** The attempt that counts against the limit of its lane; 0 for none. */
  private volatile int counted;

  /** Null until the lane is known; written before it is unresolved, as is the next field. */
  @Nullable LaneSender lane;

  /** Whether its place is in the reserve of the window. */
  boolean reserved;

  /** Whether it is in flight. Written by {@link UnresolvedSends}, as is the next field. */
  public volatile boolean unresolved;

  int index;

  /**
   * Set if it was confirmed: written once, by the thread that removed it from the unresolved sends.
   */
  volatile @Nullable Receipt receipt;

  /** Set if it was not confirmed, as {@link #receipt}. */
  volatile @Nullable SendException failure;

  /** 1 after a thread has started to complete the caller's future. */
  private volatile int completing;

  /**
   * The state of a message in the queue of its key; after a closing it may lag behind the outcome.
   */
  public enum State {
    /** Not handed to the transport. */
    WAITING,
    /** An attempt is in flight. */
    IN_FLIGHT,
    /** The last attempt failed, and a retry follows. */
    FAILED,
    /** It has ended for its queue: a late answer changes nothing. */
    OVER
  }

  public PendingSend(Message message, String id, SendAttempts attempts, long began) {
    this.began = began;
    this.message = message;
    this.key = message.key().orElse(null);
    this.id = id;
    this.attempts = attempts;
    this.size = message.body().length;
  }

  /** Its lane, which is known before it enters the window. */
  LaneSender lane() {
    return Objects.requireNonNull(lane);
  }

  /** This attempt counts against the limit of its lane from now on. */
  public void startCounting(int attempt) {
    COUNTED.lazySet(this, attempt);
  }

  /** Returns the attempt that counted, to one caller only; otherwise 0. Needs no lock. */
  public int stopCounting() {
    return counted == 0 ? 0 : COUNTED.getAndSet(this, 0);
  }

  /** The transport reports the first attempt as successful. */
  @Override
  public void confirmed(Receipt stored) {
    LaneSender by = lane();
    by.dispatcher.confirmed(by, this, 1, stored);
  }

  /** The transport reports the first attempt as failed. */
  @Override
  public void failed(TransportException why) {
    LaneSender by = lane();
    by.dispatcher.failed(by, this, 1, why);
  }

  /** Sets the observation of this send. */
  PendingSend observed(@Nullable SendObservation by) {
    observation = by;
    return this;
  }

  /** Reports a retry to the observation. */
  void retried() {
    if (observation != null) {
      observation.retried();
    }
  }

  private void ended() {
    if (observation == null) {
      return;
    }
    Receipt stored = receipt;
    SendException why = failure;
    if (stored != null) {
      observation.confirmed(stored);
    } else if (why != null) {
      observation.failed(why);
    }
  }

  /** The result; UNKNOWN if there is none yet. */
  SendResult result() {
    Receipt stored = receipt;
    if (stored != null) {
      return SendResult.of(stored);
    }
    SendException why = failure;
    return SendResult.of(
        why == null ? failure(Outcome.UNKNOWN, "its outcome was not known in time", null) : why);
  }

  /** Completes the caller's future, once. This runs user code: never on a client's thread. */
  void complete() {
    if (completing == 1 || !COMPLETING.compareAndSet(this, 0, 1)) {
      return;
    }
    ended();
    Receipt stored = receipt;
    SendException why = failure;
    if (stored != null) {
      future.complete(stored);
    } else if (why != null) {
      future.completeExceptionally(why);
    }
    future.forgetSend();
  }

  /** The exception for the caller: what was tried, what was seen and what to do. */
  public SendException failure(Outcome outcome, String why, @Nullable Throwable cause) {
    String seen = cause == null ? "" : ": " + cause.getMessage();
    return new SendException(
        outcome,
        id,
        attempts.count(),
        "Sending "
            + (id.isEmpty() ? "a message without id" : "message " + id)
            + " to topic "
            + message.topic()
            + (key == null ? "" : " with key " + key)
            + " ended "
            + outcome
            + " after "
            + attempts.count()
            + " attempts, since "
            + why
            + seen
            + advice(outcome),
        cause);
  }

  private static String advice(Outcome outcome) {
    return outcome == Outcome.UNKNOWN
        ? ". It may be stored: send it again only under the same id"
        : ". It is not stored";
  }
}
