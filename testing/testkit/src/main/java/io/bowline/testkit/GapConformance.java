// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.engine.scenario.ConsumerFaultScenario;
import io.bowline.testkit.engine.scenario.ConsumerFaultScenario.TopicSettings;
import io.bowline.testkit.engine.scenario.MessageLossScenario;
import io.bowline.testkit.engine.scenario.MessageLossScenario.BuilderCustomizers;
import io.bowline.testkit.engine.scenario.RandomFaultInjector;
import io.bowline.testkit.servers.BrokerServer;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests gap detection on a real broker: exactly the lost messages are reported. The fixture removes
 * messages by {@link BrokerFixture#lose}.
 *
 * <pre>{@code
 * final class MyGapIT extends GapConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return new MyFixture();
 *   }
 * }
 * }</pre>
 *
 * <p>Two tests kill, stop and replace services in their own processes while the broker and the
 * network fail, for 20 s each, or for 2 minutes with {@code -Dbowline.long=true}. Nothing is lost
 * there, so nothing may be reported. They need a {@link BrokerFixture#address}. Their random seed
 * is printed; {@code -Dbowline.seed=…} repeats it.
 */
public abstract class GapConformance extends FaultConformance {
  private static final Duration FAULT_PHASE_DURATION = Duration.ofSeconds(20);
  private static final Duration LONG_FAULT_PHASE_DURATION = Duration.ofMinutes(2);
  private static final int LANES = 4;
  private static final int ROUNDS = 3;

  /** Lets a subclass run these tests against its broker. */
  protected GapConformance() {}

  private MessageLossScenario scenarioWithGapStore() {
    return scenarioWithGapStore(producer -> producer);
  }

  private MessageLossScenario scenarioWithGapStore(
      UnaryOperator<ProducerBuilder> producerCustomizer) {
    GapStore store = new InMemoryGapStore();
    BuilderCustomizers with =
        new BuilderCustomizers(producerCustomizer, consumer -> consumer.gapStore(store));
    return new MessageLossScenario(env(), fixture(), LANES, with);
  }

  @Test
  final void whatWasLostBehindAGroupsBackIsNamedByItsNumbers() {
    MessageLossScenario scenario = scenarioWithGapStore();
    for (int round = 0; round < ROUNDS; round++) {
      scenario.sendAndConsume(4);
      scenario.sendAndLose(1 + round);
    }
    scenario.consumeUntilLossesReported(3);
    scenario.assertExactlyLossesReported();
  }

  @Test
  @Tag("long")
  final void lossesAreReportedInAllLanesAfterTenThousandRunsOfProducers() {
    GapStore store = new InMemoryGapStore();
    BuilderCustomizers with =
        new BuilderCustomizers(producer -> producer, consumer -> consumer.gapStore(store));
    MessageLossScenario scenario = new MessageLossScenario(env(), fixture(), 32, with);
    scenario.saveFinishedEpochs(store, "shop", 0, 5_000);
    scenario.sendAndConsume(2);
    scenario.saveFinishedEpochs(store, "job", Long.MAX_VALUE - 5_000, 5_000);
    scenario.sendAndLose(1);
    scenario.consumeUntilLossesReported(2);
    scenario.assertExactlyLossesReported();
  }

  @Test
  final void theLossOfTheLastMessagesIsNamedByAWatermark() {
    MessageLossScenario scenario =
        scenarioWithGapStore(producer -> producer.watermarks(Duration.ofMillis(500)));
    scenario.sendAndConsume(4);
    scenario.sendAndLose(2);
    scenario.consumeUntilLossesReported(0);
    scenario.assertExactlyLossesReported();
  }

  @Test
  @Tag("long")
  final void whatAnotherMemberDidIsNotNamed() {
    BuilderCustomizers nothing = new BuilderCustomizers(producer -> producer, consumer -> consumer);
    assertNoGapWhileMembersChange(new MessageLossScenario(env(), fixture(), LANES, nothing));
  }

  @Test
  @Tag("long")
  final void whatAnotherMemberDidIsNotNamedByAStore() {
    assertNoGapWhileMembersChange(scenarioWithGapStore());
  }

  // The consumers are never referenced: they only need to run during the try blocks.
  private static void assertNoGapWhileMembersChange(MessageLossScenario scenario) {
    try (var _ = scenario.startMember()) {
      for (int round = 0; round < ROUNDS; round++) {
        scenario.send(20);
        try (var _ = scenario.startMember()) {
          scenario.send(20);
          scenario.awaitHandled();
        }
      }
      scenario.send(5);
      scenario.awaitHandled();
      scenario.assertNoGapReported();
    }
    scenario.assertExactlyLossesReported();
  }

  @Test
  @Tag("long")
  final void killsCutsAndRebalancesWithoutALossNameNothing() {
    injectRandomFaults(newReceiveScenario(), seed()).finishAndVerify();
  }

  @Test
  final void killsCutsAndRebalancesWithoutALossNameNothingByAStore() {
    ConsumerFaultScenario scenario = newReceiveScenario();
    scenario.useGapStore();
    // The inverted seed gives another order of faults.
    injectRandomFaults(scenario, ~seed()).finishAndVerify();
  }

  private ConsumerFaultScenario newReceiveScenario() {
    String direct = fixture().address().orElse("");
    Assumptions.assumeFalse(direct.isEmpty(), "no other process reaches this broker");
    printSeed();
    String address = fixture().proxied().map(BrokerServer.Proxied::address).orElse(direct);
    return new ConsumerFaultScenario(
        env(), fixture(), address, new TopicSettings(1, LANES, seed()));
  }

  private ConsumerFaultScenario injectRandomFaults(ConsumerFaultScenario scenario, long seed) {
    RandomFaultInjector faults =
        new RandomFaultInjector(scenario, new Random(seed), supportedFaults());
    faults.runFor(isLongRun() ? LONG_FAULT_PHASE_DURATION : FAULT_PHASE_DURATION);
    System.out.printf("[bowline] %s: %s%n", getClass().getSimpleName(), faults);
    return scenario;
  }

  /** The faults that this fixture supports; each lasts for a while and is then ended. */
  private List<RandomFaultInjector.Fault> supportedFaults() {
    return Stream.of(
            FaultKind.KILLED,
            FaultKind.PAUSED,
            FaultKind.CUT,
            FaultKind.CUT_BEFORE_ANSWER,
            FaultKind.UNREACHABLE)
        .filter(kind -> fixture().fault(kind).isPresent())
        .map(kind -> new RandomFaultInjector.Fault(kind.name(), () -> injectAndHeal(kind)))
        .toList();
  }

  private void injectAndHeal(FaultKind kind) {
    BrokerFault fault = faultOrSkip(kind);
    fault.strike();
    letTimePass(faultDuration());
    fault.heal();
  }
}
