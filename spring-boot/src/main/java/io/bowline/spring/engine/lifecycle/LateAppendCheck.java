// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns, once for each shutdown, of an append that commits too late for this instance's relay.
 * Spring may wait for a job after all phases, or not at all. Thread-safe.
 */
public final class LateAppendCheck extends PhasedLifecycle {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.late-append");

  private final BooleanSupplier runsRelay;
  private final RunningRelays relays;
  private final AtomicBoolean isWarningDue = new AtomicBoolean();
  private volatile boolean hadPeers;

  /**
   * A check that begins just before the relay stops.
   *
   * @param runsRelay whether this instance is meant to send its messages itself
   */
  public LateAppendCheck(BooleanSupplier runsRelay, RunningRelays relays) {
    super(LifecyclePhases.LATE_APPEND_CHECK);
    this.runsRelay = runsRelay;
    this.relays = relays;
  }

  @Override
  void onStart() {
    isWarningDue.set(false);
  }

  @Override
  void onStop() {
    hadPeers = relays.allHavePeers();
    isWarningDue.set(runsRelay.getAsBoolean());
  }

  /** To be called after the commit of a transaction that has appended. */
  public void warnIfRelayHasStopped(String outbox) {
    if (!isWarningDue.compareAndSet(true, false)) {
      return;
    }
    if (hadPeers) {
      log.info(
          "Thread {} has committed messages to outbox {} after its relay began to close. The other"
              + " instances send them, unless they stop too",
          Thread.currentThread().getName(),
          outbox);
    } else {
      log.warn(
          "Thread {} has committed messages to outbox {} after its relay began to close. Unless"
              + " another instance runs a relay, they can stay there until the next start. Give"
              + " jobs enough time in spring.lifecycle.timeout-per-shutdown-phase. That does not"
              + " help with await-termination or virtual threads, so keep another instance running"
              + " then. Logged once",
          Thread.currentThread().getName(),
          outbox);
    }
  }
}
