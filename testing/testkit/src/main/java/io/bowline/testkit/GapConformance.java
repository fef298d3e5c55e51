// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.engine.scenario.FaultSchedule;
import io.bowline.testkit.engine.scenario.LossScenario;
import io.bowline.testkit.engine.scenario.LossScenario.With;
import io.bowline.testkit.engine.scenario.ReceiveScenario;
import io.bowline.testkit.engine.scenario.ReceiveScenario.Topics;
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
  private static final Duration FAULTS = Duration.ofSeconds(20);
  private static final Duration LONG_FAULTS = Duration.ofMinutes(2);
  private static final int LANES = 4;
  private static final int ROUNDS = 3;

  /** For subclasses. */
  protected GapConformance() {}

  private LossScenario byAStore() {
    return byAStore(producer -> producer);
  }

  private LossScenario byAStore(UnaryOperator<ProducerBuilder> producers) {
    GapStore store = new InMemoryGapStore();
    With with = new With(producers, consumer -> consumer.gapStore(store));
    return new LossScenario(env(), fixture(), LANES, with);
  }

  @Test
  final void whatWasLostBehindAGroupsBackIsNamedByItsNumbers() {
    LossScenario scenario = byAStore();
    for (int round = 0; round < ROUNDS; round++) {
      scenario.consume(4);
      scenario.lose(1 + round);
    }
    scenario.consumeUntilNamed(3);
    scenario.finish();
  }

  @Test
  @Tag("long")
  final void lossesAreReportedInAllLanesAfterTenThousandRunsOfProducers() {
    GapStore store = new InMemoryGapStore();
    With with = new With(producer -> producer, consumer -> consumer.gapStore(store));
    LossScenario scenario = new LossScenario(env(), fixture(), 32, with);
    scenario.saveRuns(store, "shop", 0, 5_000);
    scenario.consume(2);
    scenario.saveRuns(store, "job", Long.MAX_VALUE - 5_000, 5_000);
    scenario.lose(1);
    scenario.consumeUntilNamed(2);
    scenario.finish();
  }

  @Test
  final void theLossOfTheLastMessagesIsNamedByAWatermark() {
    LossScenario scenario = byAStore(producer -> producer.watermarks(Duration.ofMillis(500)));
    scenario.consume(4);
    scenario.lose(2);
    scenario.consumeUntilNamed(0);
    scenario.finish();
  }

  @Test
  @Tag("long")
  final void whatAnotherMemberDidIsNotNamed() {
    With nothing = new With(producer -> producer, consumer -> consumer);
    membersComeAndGo(new LossScenario(env(), fixture(), LANES, nothing));
  }

  @Test
  @Tag("long")
  final void whatAnotherMemberDidIsNotNamedByAStore() {
    membersComeAndGo(byAStore());
  }

  @SuppressWarnings("try") // a consumer runs while the block does
  private static void membersComeAndGo(LossScenario scenario) {
    try (ReliableConsumer first = scenario.start()) {
      for (int round = 0; round < ROUNDS; round++) {
        scenario.send(20);
        try (ReliableConsumer other = scenario.start()) {
          scenario.send(20);
          scenario.awaitHandled();
        }
      }
      scenario.send(5);
      scenario.awaitHandled();
      scenario.awaitNothingNamed();
    }
    scenario.finish();
  }

  @Test
  @Tag("long")
  final void killsCutsAndRebalancesWithoutALossNameNothing() {
    faults(scenario(), seed()).finish();
  }

  @Test
  final void killsCutsAndRebalancesWithoutALossNameNothingByAStore() {
    ReceiveScenario scenario = scenario();
    scenario.keepGaps();
    faults(scenario, ~seed()).finish(); // the inverted seed gives another order of faults
  }

  private ReceiveScenario scenario() {
    String direct = fixture().address().orElse("");
    Assumptions.assumeFalse(direct.isEmpty(), "no other process reaches this broker");
    printSeed();
    String address = fixture().proxied().map(BrokerServer.Proxied::address).orElse(direct);
    return new ReceiveScenario(env(), fixture(), address, new Topics(1, LANES, seed()));
  }

  private ReceiveScenario faults(ReceiveScenario scenario, long seed) {
    FaultSchedule faults = new FaultSchedule(scenario, new Random(seed), faults());
    faults.last(isLong() ? LONG_FAULTS : FAULTS);
    System.out.printf("[bowline] %s: %s%n", getClass().getSimpleName(), faults);
    return scenario;
  }

  /** The faults that this fixture supports; each lasts for a while and is then ended. */
  private List<FaultSchedule.Fault> faults() {
    return Stream.of(
            FaultKind.KILLED,
            FaultKind.PAUSED,
            FaultKind.CUT,
            FaultKind.CUT_BEFORE_ANSWER,
            FaultKind.UNREACHABLE)
        .filter(kind -> fixture().fault(kind).isPresent())
        .map(kind -> new FaultSchedule.Fault(kind.name(), () -> endure(kind)))
        .toList();
  }

  private void endure(FaultKind kind) {
    BrokerFault fault = fault(kind);
    fault.strike();
    last(aWhile());
    fault.heal();
  }
}
