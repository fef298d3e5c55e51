// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the address of a running instance leads to another cluster, as after a change of DNS
 * or of a load balancer. That lasts until a restart: from then on, each connection of the transport
 * may be to either cluster. Thread-safe.
 */
final class ClusterWatch {
  private static final Logger log = LoggerFactory.getLogger(ClusterWatch.class);

  /** How often the broker is asked in any case, since a client may reconnect without a report. */
  private static final Duration USUAL_PAUSE = Duration.ofSeconds(30);

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);

  private final Connected broker;
  private final BrokerIdentity first;
  private final SteadyClock clock;
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile long reconnects;
  private volatile long askAt;
  private volatile boolean changed;

  ClusterWatch(Connected broker, BrokerIdentity first) {
    this.broker = broker;
    this.first = first;
    this.clock = broker.machine().clock();
    this.askAt = clock.nanos() + USUAL_PAUSE.toNanos();
  }

  /**
   * Whether the address has led to another cluster. Does not wait: a check that is due runs on a
   * thread of its own.
   */
  boolean hasChanged() {
    long restored = broker.state().restored();
    boolean due = restored != reconnects || clock.nanos() - askAt >= 0;
    if (due && !changed && asking.compareAndSet(false, true)) {
      reconnects = restored;
      broker.machine().start(this::ask, "bowline-cluster");
    }
    return changed;
  }

  private void ask() {
    Duration pause = PAUSE_AFTER_FAILURE;
    try {
      if (BrokerIdentity.of(broker).filter(first::sharesOnlyTheAddress).isPresent()) {
        changed = true;
      }
      pause = USUAL_PAUSE;
    } catch (RuntimeException failure) { // other users of the broker report the failure
      log.debug("The cluster at {} cannot be identified; it is retried", first, failure);
    } finally {
      askAt = clock.nanos() + pause.toNanos();
      asking.set(false);
    }
  }
}
