// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import io.bowline.benchmarks.measure.PreciseWaiter;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;

/** Causes one event while orders arrive, and waits until the service has recovered from it. */
final class PauseEventRunner {
  /** The span of a random moment: one default heartbeat of Kafka's client. */
  private static final double JITTER_SECONDS = 3;

  /** The service has caught up when no order has waited for this long. */
  private static final Duration CAUGHT_UP_WITHIN = Duration.ofSeconds(1);

  private final Deployment deployment;
  private final OrderLedger ledger;
  private final RandomGenerator random;
  private OptionalInt slowOrder = OptionalInt.empty();

  PauseEventRunner(Deployment deployment, OrderLedger ledger, RandomGenerator random) {
    this.deployment = deployment;
    this.ledger = ledger;
    this.random = random;
  }

  /** Returns the order whose call was made slow, if the event has one. */
  OptionalInt run(PauseEvent event) throws IOException {
    deployment.loadSpares(event.newReplicas);
    Future<?> orders = deployment.startOrders();
    awaitRandomMoment();
    switch (event) {
      case NONE -> {}
      case ROLLING -> replaceAllReplicas();
      case SLOW_STOP -> stopDuringSlowCall();
      case KILL -> killAndRestart();
      case FREEZE -> freezeUntilTakenOver();
      case FREEZE_IN_CALL -> freezeDuringCall(20);
      case SHORT_FREEZE -> freezeDuringCall(5);
      case SLOW_CALL -> {
        beginSlowCall(25);
        waitSeconds(25);
      }
      case BAD_ORDERS -> {
        deployment.includeBadOrders();
        waitSeconds(20);
      }
    }
    awaitRecovery();
    orders.cancel(false);
    waitSeconds(0.5); // for the orders that are being placed
    ledger.awaitBilled(Duration.ZERO);
    return slowOrder;
  }

  /** As in a Deployment of Kubernetes, a new replica is ready before an old one gets SIGTERM. */
  private void replaceAllReplicas() throws IOException {
    for (int i = 0; i < Deployment.REPLICAS; i++) {
      deployment.addReplica();
      awaitRandomMoment();
      deployment.unrouteOldest().terminate();
      awaitRandomMoment();
    }
  }

  private void stopDuringSlowCall() throws IOException {
    beginSlowCall(20);
    deployment.unrouteOldest().terminate();
    deployment.addReplica();
  }

  private void killAndRestart() throws IOException {
    deployment.unrouteOldest().kill();
    waitSeconds(5);
    deployment.addReplica();
  }

  /** A moment with an open transaction is skipped, since that case has an event of its own. */
  private void freezeUntilTakenOver() {
    ReplicaProcess replica = deployment.unrouteOldest();
    replica.freeze();
    while (ledger.hasOpenTransaction(replica.name())) {
      replica.thaw();
      awaitRandomMoment();
      replica.freeze();
    }
    awaitRecovery();
    replica.thaw();
    deployment.route(replica);
  }

  private void freezeDuringCall(int seconds) throws IOException {
    beginSlowCall(1);
    ReplicaProcess replica = deployment.unrouteOldest();
    replica.freeze();
    waitSeconds(seconds);
    replica.thaw();
    deployment.route(replica);
  }

  private void beginSlowCall(int seconds) throws IOException {
    slowOrder = OptionalInt.of(deployment.oldest().beginSlowCall(seconds));
  }

  /** First allows time for a rebalance to begin, and for its delays to show. */
  private void awaitRecovery() {
    waitSeconds(JITTER_SECONDS + 1);
    ledger.awaitBilled(CAUGHT_UP_WITHIN);
  }

  private void awaitRandomMoment() {
    waitSeconds(0.5 + random.nextDouble(JITTER_SECONDS));
  }

  private static void waitSeconds(double seconds) {
    PreciseWaiter.sleepUntil(System.nanoTime() + (long) (seconds * 1e9));
  }
}
