// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.testkit.engine.scenario.HandlerCallLog;
import io.bowline.testkit.engine.scenario.RollingDeploymentScenario;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a rolling deployment: the three members of a group are replaced one after another under
 * traffic, with a simulated round trip of 20 ms to the broker. No message may be lost or out of
 * order, and none may be repeated that its member could have acknowledged. The tests need {@link
 * BrokerFixture#proxied}, and print their counts.
 */
public abstract class DeploymentConformance extends Conformance {
  private static final Duration SIMULATED_ROUND_TRIP = Duration.ofMillis(20);

  /** Lets a subclass run these tests against its broker. */
  protected DeploymentConformance() {}

  /**
   * Whether the broker delivers a lane or queue again from its first unacknowledged message. It
   * then has to repeat those that were handled ahead of that one. Its positions must have the form
   * {@code offset} or {@code queue@offset}. False by default: no message may be repeated.
   */
  protected boolean redeliversFromFirstUnacknowledged() {
    return false;
  }

  @Test
  @Tag("long")
  final void membersThatCloseInAStableGroupHandOverCleanly() {
    assertCleanHandover("in a stable group", RollingDeploymentScenario::replaceOldestInStableGroup);
  }

  @Test
  final void membersThatCloseDuringARebalanceHandOverCleanly() {
    assertCleanHandover(
        "during a rebalance", RollingDeploymentScenario::replaceOldestDuringRebalance);
  }

  private void assertCleanHandover(
      String situationLabel, Consumer<RollingDeploymentScenario> replaceOneMember) {
    Optional<Proxied> proxied = fixture().proxied();
    assumeTrue(proxied.isPresent(), "this broker has no proxy");
    Proxied link = proxied.orElseThrow();
    env().addCleanup(link.proxy()::forward);
    link.proxy().latency(SIMULATED_ROUND_TRIP.dividedBy(2));

    RollingDeploymentScenario deployment =
        new RollingDeploymentScenario(env(), fixture().config(), link.address());
    deployment.start();
    for (int i = 0; i < RollingDeploymentScenario.MEMBERS; i++) {
      replaceOneMember.accept(deployment);
    }
    HandlerCallLog log = deployment.drainAndCloseMembers();

    System.out.printf("[bowline] members closed %s: %s%n", situationLabel, log);
    assertEquals(List.of(), log.outOfOrderNumbers(), "out of order");
    assertEquals(
        List.of(),
        redeliversFromFirstUnacknowledged()
            ? log.numbersRepeatedByLostCommit()
            : log.repeatedNumbers(),
        "repeated, although their acknowledgements could have reached the broker");
  }
}
