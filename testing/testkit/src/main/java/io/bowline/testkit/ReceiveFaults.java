// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.engine.scenario.ConsumerFaultScenario;
import io.bowline.testkit.engine.scenario.ConsumerFaultScenario.TopicSettings;
import io.bowline.testkit.engine.scenario.CrashScenario;
import io.bowline.testkit.engine.scenario.CrashingProcess;
import io.bowline.testkit.engine.scenario.ServiceProcessHandle;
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
  private static final int CONNECTION_CUTS_PER_ROUND = 3;
  private static final int LANES = 4;

  /** How many messages a member processes before the next fault. */
  private static final int MESSAGES_BETWEEN_FAULTS = 30;

  /** Lets a subclass run these tests against its broker. */
  protected ReceiveFaults() {}

  private ConsumerFaultScenario newScenario(int topics, int lanes) {
    String address = fixture().address().orElse("");
    Assumptions.assumeFalse(address.isEmpty(), "no other process reaches this broker");
    printSeed();
    return new ConsumerFaultScenario(
        env(), fixture(), address, new TopicSettings(topics, lanes, seed()));
  }

  private static int roundCount() {
    return isLongRun() ? LONG_ROUNDS : ROUNDS;
  }

  @Test
  final void membersKilledInMidWorkLoseNothing() {
    Random random = new Random(seed());
    ConsumerFaultScenario scenario = newScenario(1, LANES);
    scenario.startService();
    scenario.startService();
    for (int kill = 0; kill < (isLongRun() ? LONG_KILLS : KILLS); kill++) {
      ServiceProcessHandle victim = scenario.services().get(random.nextInt(2));
      scenario.awaitBusyAfterEffects(victim, MESSAGES_BETWEEN_FAULTS);
      scenario.kill(victim);
      scenario.startService();
    }
    scenario.awaitMoreEffects(MESSAGES_BETWEEN_FAULTS);
    scenario.finishAndVerify();
    scenario.assertDuplicateEffectsBounded(LANES);
  }

  @Test
  final void aRollingRestartLosesNothingAndKeepsOrder() {
    ConsumerFaultScenario scenario = newScenario(1, 2 * LANES);
    for (int member = 0; member < 4; member++) {
      scenario.startService();
    }
    scenario.awaitMoreEffects(MESSAGES_BETWEEN_FAULTS);
    for (int round = 0; round < roundCount(); round++) {
      for (ServiceProcessHandle old : scenario.services()) {
        scenario.stopGracefully(old);
        scenario.startService();
        scenario.awaitMoreEffects(MESSAGES_BETWEEN_FAULTS);
      }
    }
    scenario.finishAndVerify();
    scenario.assertDuplicateEffectsBounded(2 * LANES);
  }

  /**
   * Pauses members for so long that others take over their lanes, and kills those others when the
   * paused members resume.
   */
  @Test
  final void aMemberThatSleepsAndWakesHarmsNothing() {
    ConsumerFaultScenario scenario = newScenario(1, LANES);
    ServiceProcessHandle sleeper = scenario.startService();
    ServiceProcessHandle other = scenario.startService();
    for (int round = 0; round < roundCount(); round++) {
      scenario.awaitBusyAfterEffects(other, MESSAGES_BETWEEN_FAULTS);
      Set<String> held = scenario.pauseWhileHandling(sleeper, MESSAGES_BETWEEN_FAULTS);
      scenario.awaitHandlingStarted(other, held);
      scenario.awaitBusyAfterEffects(other, MESSAGES_BETWEEN_FAULTS);
      sleeper.jvm().resume();
      scenario.awaitMoreEffects(sleeper, held.size());
      scenario.kill(other);
      other = scenario.startService();
    }
    scenario.finishAndVerify();
    scenario.assertDuplicateEffectsBounded(LANES);
  }

  @Test
  final void aBrokerThatIsKilledOrStandsStillUnderItsMembersCostsNoMessage() {
    List<BrokerFault> faults =
        List.of(faultOrSkip(FaultKind.KILLED), faultOrSkip(FaultKind.PAUSED));
    ConsumerFaultScenario scenario = newScenario(1, LANES);
    List<ServiceProcessHandle> members = List.of(scenario.startService(), scenario.startService());
    for (int round = 0; round < roundCount(); round++) {
      members.forEach(member -> scenario.awaitBusyAfterEffects(member, MESSAGES_BETWEEN_FAULTS));
      BrokerFault fault = faults.get(round % faults.size());
      fault.strike();
      scenario.countFaultOrRebalance();
      letTimePass(faultDuration());
      fault.heal();
      scenario.awaitMoreEffects(MESSAGES_BETWEEN_FAULTS);
    }
    scenario.finishAndVerify();
  }

  @Test
  @Tag("long")
  final void connectionsCutBetweenEffectAndAcknowledgementCostNoMessage() {
    Assumptions.assumeTrue(fixture().proxied().isPresent(), "no way to cut connections");
    ConsumerFaultScenario scenario = scenarioBehindTheProxy();
    ServiceProcessHandle one = scenario.startService();
    ServiceProcessHandle other = scenario.startService();
    List<FaultKind> kinds =
        List.of(FaultKind.CUT_BEFORE_ANSWER, FaultKind.CUT, FaultKind.UNREACHABLE);
    for (int cut = 0; cut < CONNECTION_CUTS_PER_ROUND * roundCount(); cut++) {
      BrokerFault fault = faultOrSkip(kinds.get(cut % kinds.size()));
      scenario.awaitBusyAfterEffects(cut % 2 == 0 ? one : other, MESSAGES_BETWEEN_FAULTS);
      fault.strike();
      scenario.countFaultOrRebalance();
      letTimePass(faultDuration().dividedBy(4));
      fault.heal();
      scenario.awaitMoreEffects(MESSAGES_BETWEEN_FAULTS);
    }
    scenario.finishAndVerify();
  }

  /**
   * Creates a scenario in which the consuming services connect through the proxy, while the
   * producer of the load connects directly.
   */
  private ConsumerFaultScenario scenarioBehindTheProxy() {
    printSeed();
    String address = fixture().proxied().orElseThrow().address();
    return new ConsumerFaultScenario(
        env(), fixture(), address, new TopicSettings(1, LANES, seed()));
  }

  @Test
  final void twoTopicsOfOneGroupLoseNothingWhenTheirServiceIsKilled() {
    ConsumerFaultScenario scenario = newScenario(2, 2);
    ServiceProcessHandle doomed = scenario.startService();
    for (int round = 0; round < roundCount(); round++) {
      scenario.awaitBusyAfterEffects(doomed, 2 * MESSAGES_BETWEEN_FAULTS);
      scenario.kill(doomed);
      doomed = scenario.startService();
    }
    scenario.awaitMoreEffects(MESSAGES_BETWEEN_FAULTS);
    scenario.finishAndVerify();
    scenario.assertDuplicateEffectsBounded(2 * 2);
  }

  @Test
  final void aMessageThatEndsEachProcessDiesAfterItsAttempts() {
    String address = fixture().address().orElse("");
    Assumptions.assumeFalse(address.isEmpty(), "no other process reaches this broker");
    CrashScenario scenario = new CrashScenario(env(), fixture(), address);
    assertEquals(CrashingProcess.MAX_ATTEMPTS, scenario.runAndCountCrashes());
    scenario.assertDeadLettered();
  }
}
