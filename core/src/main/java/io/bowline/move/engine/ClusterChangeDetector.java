// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the address of a running instance leads to another cluster, as after a change of DNS
 * or of a load balancer. That lasts until a restart: from then on, each connection of the transport
 * may be to either cluster. Thread-safe.
 */
final class ClusterChangeDetector {
  private static final Logger log = LoggerFactory.getLogger(ClusterChangeDetector.class);

  /**
   * How often the broker's identity is fetched even if no reconnect was reported, since a client
   * may reconnect silently.
   */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);

  private final Connected broker;
  private final BrokerIdentity initialIdentity;
  private final SteadyClock clock;
  private final AtomicBoolean checkRunning = new AtomicBoolean();
  private volatile long reconnectsSeen;
  private volatile long nextCheckNanos;
  private volatile boolean clusterChanged;

  ClusterChangeDetector(Connected broker, BrokerIdentity initialIdentity) {
    this.broker = broker;
    this.initialIdentity = initialIdentity;
    this.clock = broker.machine().newClock();
    this.nextCheckNanos = clock.nanos() + CHECK_INTERVAL.toNanos();
  }

  /**
   * Whether the address has led to another cluster. Does not wait: a check that is due runs on a
   * thread of its own.
   */
  boolean hasChanged() {
    long restored = broker.state().restored();
    boolean due = restored != reconnectsSeen || clock.nanos() - nextCheckNanos >= 0;
    if (due && !clusterChanged && checkRunning.compareAndSet(false, true)) {
      reconnectsSeen = restored;
      broker.machine().start(this::checkCluster, "bowline-cluster");
    }
    return clusterChanged;
  }

  private void checkCluster() {
    Duration pause = PAUSE_AFTER_FAILURE;
    try {
      if (BrokerIdentity.fetchFrom(broker)
          .filter(initialIdentity::isOtherClusterAtSameAddress)
          .isPresent()) {
        clusterChanged = true;
      }
      pause = CHECK_INTERVAL;
    } catch (RuntimeException failure) { // other users of the broker report the failure
      log.debug("The cluster at {} cannot be identified; it is retried", initialIdentity, failure);
    } finally {
      nextCheckNanos = clock.nanos() + pause.toNanos();
      checkRunning.set(false);
    }
  }
}
