// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.engine.scenario.ChildService;
import io.bowline.testkit.engine.scenario.CrashScenario;
import io.bowline.testkit.engine.scenario.CrashingProcess;
import io.bowline.testkit.engine.scenario.ReceiveScenario;
import io.bowline.testkit.engine.scenario.ReceiveScenario.Topics;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests consumers while members, the broker and the network fail: services with Bowline's own
 * consumer, in their own processes, under load on a real broker. At the end of each test, every
 * confirmed message was processed, the first effects of each key are in order, no member processed
 * two messages of a key at once, and nothing is left for the group.
 *
 * <pre>{@code
 * final class KafkaReceiveFaultsIT extends ReceiveFaults {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 *
 * <p>Tests are skipped if the fixture has no {@link BrokerFixture#address} or does not support the
 * {@link FaultKind}. The random seed is printed; {@code -Dbowline.seed=…} repeats it. With {@code
 * -Dbowline.long=true} there are {@value #LONG_KILLS} kills instead of {@value #KILLS}, and {@value
 * #LONG_ROUNDS} rounds of each other test instead of {@value #ROUNDS}.
 */
public abstract class ReceiveFaults extends FaultConformance {
  private static final int LONG_KILLS = 20;
  private static final int KILLS = 3;
  private static final int LONG_ROUNDS = 3;
  private static final int ROUNDS = 1;
  private static final int CUTS = 3;
  private static final int LANES = 4;

  /** How many messages a member processes before the next fault. */
  private static final int SOME = 30;

  /** For subclasses. */
  protected ReceiveFaults() {}

  private ReceiveScenario scenario(int topics, int lanes) {
    String address = fixture().address().orElse("");
    Assumptions.assumeFalse(address.isEmpty(), "no other process reaches this broker");
    printSeed();
    return new ReceiveScenario(env(), fixture(), address, new Topics(topics, lanes, seed()));
  }

  private static int rounds() {
    return isLong() ? LONG_ROUNDS : ROUNDS;
  }

  @Test
  final void membersKilledInMidWorkLoseNothing() {
    Random random = new Random(seed());
    ReceiveScenario scenario = scenario(1, LANES);
    scenario.start();
    scenario.start();
    for (int kill = 0; kill < (isLong() ? LONG_KILLS : KILLS); kill++) {
      ChildService victim = scenario.services().get(random.nextInt(2));
      scenario.awaitInMidWork(victim, SOME);
      scenario.kill(victim);
      scenario.start();
    }
    scenario.awaitDone(SOME);
    scenario.finish();
    scenario.assertRepetitionsBounded(LANES);
  }

  @Test
  final void aRollingRestartLosesNothingAndKeepsOrder() {
    ReceiveScenario scenario = scenario(1, 2 * LANES);
    for (int member = 0; member < 4; member++) {
      scenario.start();
    }
    scenario.awaitDone(SOME);
    for (int round = 0; round < rounds(); round++) {
      for (ChildService old : scenario.services()) {
        scenario.leave(old);
        scenario.start();
        scenario.awaitDone(SOME);
      }
    }
    scenario.finish();
    scenario.assertRepetitionsBounded(2 * LANES);
  }

  /**
   * Pauses members for so long that others take over their lanes, and kills those others when they
   * resume.
   */
  @Test
  final void aMemberThatSleepsAndWakesHarmsNothing() {
    ReceiveScenario scenario = scenario(1, LANES);
    ChildService sleeper = scenario.start();
    ChildService other = scenario.start();
    for (int round = 0; round < rounds(); round++) {
      scenario.awaitInMidWork(other, SOME);
      Set<String> held = scenario.freezeInMidWork(sleeper, SOME);
      scenario.awaitBegun(other, held);
      scenario.awaitInMidWork(other, SOME);
      sleeper.jvm().resume();
      scenario.awaitDone(sleeper, held.size());
      scenario.kill(other);
      other = scenario.start();
    }
    scenario.finish();
    scenario.assertRepetitionsBounded(LANES);
  }

  @Test
  final void aBrokerThatIsKilledOrStandsStillUnderItsMembersCostsNoMessage() {
    List<BrokerFault> faults = List.of(fault(FaultKind.KILLED), fault(FaultKind.PAUSED));
    ReceiveScenario scenario = scenario(1, LANES);
    List<ChildService> members = List.of(scenario.start(), scenario.start());
    for (int round = 0; round < rounds(); round++) {
      members.forEach(member -> scenario.awaitInMidWork(member, SOME));
      BrokerFault fault = faults.get(round % faults.size());
      fault.strike();
      scenario.disturbed();
      last(aWhile());
      fault.heal();
      scenario.awaitDone(SOME);
    }
    scenario.finish();
  }

  @Test
  @Tag("long")
  final void connectionsCutBetweenEffectAndAcknowledgementCostNoMessage() {
    Assumptions.assumeTrue(fixture().proxied().isPresent(), "no way to cut connections");
    ReceiveScenario scenario = scenarioBehindTheProxy();
    ChildService one = scenario.start();
    ChildService other = scenario.start();
    List<FaultKind> kinds =
        List.of(FaultKind.CUT_BEFORE_ANSWER, FaultKind.CUT, FaultKind.UNREACHABLE);
    for (int cut = 0; cut < CUTS * rounds(); cut++) {
      BrokerFault fault = fault(kinds.get(cut % kinds.size()));
      scenario.awaitInMidWork(cut % 2 == 0 ? one : other, SOME);
      fault.strike();
      scenario.disturbed();
      last(aWhile().dividedBy(4));
      fault.heal();
      scenario.awaitDone(SOME);
    }
    scenario.finish();
  }

  /** Only the services use the proxy, not the load. */
  private ReceiveScenario scenarioBehindTheProxy() {
    printSeed();
    String address = fixture().proxied().orElseThrow().address();
    return new ReceiveScenario(env(), fixture(), address, new Topics(1, LANES, seed()));
  }

  @Test
  final void twoTopicsOfOneGroupLoseNothingWhenTheirServiceIsKilled() {
    ReceiveScenario scenario = scenario(2, 2);
    ChildService doomed = scenario.start();
    for (int round = 0; round < rounds(); round++) {
      scenario.awaitInMidWork(doomed, 2 * SOME);
      scenario.kill(doomed);
      doomed = scenario.start();
    }
    scenario.awaitDone(SOME);
    scenario.finish();
    scenario.assertRepetitionsBounded(2 * 2);
  }

  @Test
  final void aMessageThatEndsEachProcessDiesAfterItsAttempts() {
    String address = fixture().address().orElse("");
    Assumptions.assumeFalse(address.isEmpty(), "no other process reaches this broker");
    CrashScenario scenario = new CrashScenario(env(), fixture(), address);
    assertEquals(CrashingProcess.LIMIT, scenario.deaths());
    scenario.assertDead();
  }
}
