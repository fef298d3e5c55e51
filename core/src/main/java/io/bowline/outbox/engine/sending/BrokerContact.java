// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.transport.Connected;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a relay with stalled rows leaves its lanes to other relays. Missing confirms may
 * be the fault of one topic, so the relay pings the broker, and counts as cut off while the pings
 * get no answer. If the broker answers but stores nothing, only another relay can show where the
 * fault is, so this relay backs off, twice as long each time. If the others cannot send the stalled
 * rows either, the back-off ends when those rows are gone. The lease thread calls {@link #check}
 * and {@link #reviewRest}; any thread may call the other methods.
 */
public final class BrokerContact {
  /** If the lease is below 5 s, the timeouts for the broker are derived from 5 s instead. */
  private static final long LEAST_PATIENCE = TimeUnit.SECONDS.toNanos(5);

  /**
   * Limits the relay's back-off to 16 leases, which also bounds the delay if the other relay fails
   * meanwhile.
   */
  private static final int MOST_DOUBLINGS = 4;

  private static final String CUT_OFF =
      "This relay cannot reach its broker, and leaves its lanes to any other relay until it can."
          + " Check the network and the login of this instance: ";
  private static final String NOTHING_STORED =
      "The broker stores no messages of this relay, which leaves its lanes to any other relay and"
          + " tries again later. If the topic exists, check the permissions of this instance. ";

  private final Connected broker;
  private final Executor threads;
  private final long patience;

  /** The topic of the stall that is examined; null if there is none. */
  private @Nullable String stalled;

  /** A topic with a confirm. Every second ping uses it, since the stalled topic may fail alone. */
  private volatile @Nullable String confirmed;

  /** Whether a message was confirmed since the last check, and when the first one was. */
  private volatile boolean stored;

  private volatile long storedAt;
  private boolean asksForConfirmed;
  private long unansweredSince;
  private long stalledSince;
  private long restUntil;
  private int rests;
  private long restingSince;

  /** The rows that caused the relay's back-off were appended before this time. */
  private long stalledRowsBefore;

  /**
   * Whether the stalled rows still waited one lease after this relay had left them to other relays.
   */
  private boolean othersFailToo;

  private volatile boolean retryRequested;
  private volatile boolean answered;
  private volatile boolean pinging;
  private volatile String cause = "no answer";
  private volatile @Nullable String trouble;

  public BrokerContact(Connected broker, Executor threads, Duration lease, long now) {
    this.broker = broker;
    this.threads = threads;
    this.patience = Math.max(LEAST_PATIENCE, lease.toNanos());
    storedAt = restUntil = now;
  }

  public void recordConfirm(String topic, long now) {
    if (!stored) { // a volatile write for each confirm would be slow
      confirmed = topic;
      storedAt = now;
      stored = true;
    }
  }

  /**
   * Starts a ping if one is due, and returns whether the relay should leave its lanes.
   *
   * @param newest the stall that began last; null if there is none, or no other relay to help
   */
  public boolean check(@Nullable Stall newest, long now) {
    if (retryRequested) {
      retryRequested = false;
      endRest(now);
    }
    if (stored) {
      stored = false;
      stalled = null;
      endRest(now);
    }
    if (answered || stalled == null) {
      answered = false;
      asksForConfirmed = true;
      unansweredSince = now;
    }
    boolean lost = now - unansweredSince >= 2 * patience / 3;
    stalledSince = lost || stalled == null ? now : stalledSince;
    if (lost) {
      restUntil = now;
      trouble = CUT_OFF + cause;
    } else if (newest == null || storedAt - newest.since() > Destination.STALLED_AFTER) {
      stalled = null; // a confirm during a stall shows that only its topic or key fails
    } else if (now - stalledSince < 2 * patience) {
      stalled = newest.destination().topic();
    } else {
      rests = Math.min(rests + 1, MOST_DOUBLINGS);
      restUntil = now + (patience << rests);
      restingSince = now;
      stalledRowsBefore =
          othersFailToo ? stalledRowsBefore : stalledSince + Destination.STALLED_AFTER;
      trouble = NOTHING_STORED + newest.reason(now);
      stalled = null;
    }
    trouble = lost || now - restUntil < 0 ? trouble : null;
    String topic = stalled;
    if (topic != null && !pinging) {
      pinging = true;
      String asked = asksForConfirmed ? Objects.requireNonNullElse(confirmed, topic) : topic;
      asksForConfirmed = !asksForConfirmed;
      threads.execute(() -> ping(asked));
    }
    return trouble != null;
  }

  /**
   * Ends the relay's back-off if its cause was not in this relay, and is gone.
   *
   * @param oldest asks the store for the age of its oldest row; called only during a back-off
   */
  public void reviewRest(Supplier<Duration> oldest, long now) {
    if (now - restUntil >= 0) {
      return;
    }
    if (oldest.get().compareTo(Duration.ofNanos(now - stalledRowsBefore)) >= 0) {
      othersFailToo |= now - restingSince >= patience;
    } else if (othersFailToo) {
      endRest(now);
    }
  }

  /** Makes the next check end the relay's back-off. */
  public void retryNow() {
    retryRequested = true;
  }

  private void endRest(long now) {
    rests = 0;
    restUntil = now;
    othersFailToo = false;
  }

  private void ping(String topic) {
    try {
      broker.transport().ping(topic);
      answered = true;
    } catch (RuntimeException | Error failure) {
      // A missing topic counts as an answer; a refused login counts as a lost connection.
      if (failure instanceof TransportException refusal
          && refusal.verdict() == Verdict.REFUSED
          && broker.state().away().isEmpty()) {
        answered = true;
      }
      cause = Stall.causeOf(failure);
    } finally {
      pinging = false;
    }
  }

  /** Why the relay should leave its lanes, for its health; empty if it should keep them. */
  public Optional<String> trouble() {
    return Optional.ofNullable(trouble);
  }
}
