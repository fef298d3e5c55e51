// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.engine.Seed;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The base of the test kits that inject broker and network faults. It ends all faults after each
 * test, and provides a random seed.
 */
@ExtendWith(Seed.class)
abstract class FaultConformance extends Conformance {
  private final List<Runnable> healActionsOfActiveFaults = new ArrayList<>();
  private final long seed = Seed.value();

  @AfterEach
  final void healAllFaults() {
    healActionsOfActiveFaults.forEach(Runnable::run);
    healActionsOfActiveFaults.clear();
    fixture().proxied().ifPresent(way -> way.proxy().forward());
  }

  final long seed() {
    return seed;
  }

  /** Prints the random seed, as the option that repeats this test run. */
  final void printSeed() {
    System.out.printf("[bowline] %s: -Dbowline.seed=%d%n", getClass().getSimpleName(), seed);
  }

  /** Whether the tests run with their full counts and durations: {@code -Dbowline.long=true}. */
  static boolean isLongRun() {
    return Boolean.getBoolean("bowline.long");
  }

  /**
   * The factor by which fault durations are divided: 1, except where the test kits themselves are
   * tested.
   */
  int faultDurationDivisor() {
    return 1;
  }

  /** The length of a fault that every send must survive: 2 s. */
  final Duration faultDuration() {
    return Duration.ofSeconds(2).dividedBy(faultDurationDivisor());
  }

  /**
   * Returns a fault that is healed at the end of the test at the latest. Skips the test if the
   * fixture cannot cause it.
   */
  final BrokerFault faultOrSkip(FaultKind kind) {
    BrokerFault fault = fixture().fault(kind).orElse(null);
    Assumptions.assumeTrue(fault != null, () -> kind + " cannot be had of this broker");
    return withHealAtTestEnd(Objects.requireNonNull(fault));
  }

  final BrokerFault withHealAtTestEnd(BrokerFault fault) {
    Runnable ending = fault::heal;
    return BrokerFault.of(
        () -> {
          healActionsOfActiveFaults.add(ending);
          fault.strike();
        },
        () -> {
          healActionsOfActiveFaults.remove(ending);
          fault.heal();
        });
  }

  final void letTimePass(Duration time) {
    env().becomesTrueWithin(time, () -> false);
  }

  /** The configuration, with the proxy's address if there is one. */
  final TransportConfig configThroughProxy() {
    TransportConfig direct = fixture().config();
    return fixture()
        .proxied()
        .map(way ->
            new TransportConfig(
                BrokerAddress.parse(way.address()),
                direct.properties(),
                direct.connectTimeout(),
                direct.confirmTimeout(),
                direct.events()))
        .orElse(direct);
  }
}
