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
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a relay is cut off from its broker. Missing confirms do not prove that, since
 * all waiting rows may be for one failing topic. So after a third of a lease without a confirm it
 * pings the broker, which has the rest of the lease to answer. The thread of the leases calls
 * {@link #check}; any thread may call the other methods.
 */
public final class BrokerContact {
  /** With a lease below 5 s, the broker still has this long. */
  private static final long LEAST_PATIENCE = TimeUnit.SECONDS.toNanos(5);

  private final Connected broker;
  private final Executor threads;
  private final long patience;

  /** The topic that is asked for; null until the first ping since the broker last answered. */
  private @Nullable String pinged;

  /** A topic that has worked. Every other ping asks for it, as the waiting one may fail alone. */
  private volatile @Nullable String confirmed;

  private boolean asksForConfirmed;
  private long quietSince;
  private long pingedSince;
  private volatile boolean answered = true;
  private volatile boolean pinging;
  private volatile boolean lost;
  private volatile String cause = "no answer";

  public BrokerContact(Connected broker, Executor threads, Duration lease) {
    this.broker = broker;
    this.threads = threads;
    this.patience = Math.max(LEAST_PATIENCE, lease.toNanos());
  }

  public void recordConfirm(String topic) {
    if (!answered || confirmed == null) { // a volatile write for each confirm would be slow
      confirmed = topic;
      answered = true;
    }
  }

  /**
   * Starts a ping if one is due, and returns whether the relay is cut off.
   *
   * @param waiting a topic for which rows wait; null if there is none, or no other relay to help
   */
  public boolean check(@Nullable String waiting, long now) {
    if (answered || (waiting == null && !lost)) {
      answered = false;
      lost = false;
      pinged = null;
      quietSince = now;
    } else if (pinged == null && now - quietSince >= patience / 3) {
      pinged = waiting;
      pingedSince = now;
      asksForConfirmed = true;
      cause = "no answer";
    }
    String topic = pinged;
    if (topic != null) {
      lost = now - pingedSince >= 2 * patience / 3;
      if (!pinging) {
        pinging = true;
        String asked = asksForConfirmed ? Objects.requireNonNullElse(confirmed, topic) : topic;
        asksForConfirmed = !asksForConfirmed;
        threads.execute(() -> ping(asked));
      }
    }
    return lost;
  }

  private void ping(String topic) {
    try {
      broker.transport().ping(topic);
      answered = true;
    } catch (RuntimeException | Error failure) {
      // A missing topic is an answer. A refused login is none, and shows as a lost connection.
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

  /** The reason for the health of a relay that is cut off. */
  public Optional<String> trouble() {
    return lost
        ? Optional.of(
            "This relay cannot reach its broker, and leaves its lanes to any other relay until it"
                + " can. Check the network and the login of this instance: "
                + cause)
        : Optional.empty();
  }
}
