// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.engine.Seed;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * A hundred simulations from fixed seeds; with {@code -Dbowline.long=true} 2,000 from new seeds.
 * {@code -Dbowline.seed=… -Dbowline.seeds=1} replays one and logs all its events.
 */
@ExtendWith(Seed.class)
@Isolated("sets log levels")
final class SimulationTest {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");

  /** Each flaw shows in most simulations; if not in one of so many, it is not seen. */
  private static final int ENOUGH = 30;

  /** The number of simulations for flaws that show only in some settings of one episode. */
  private static final int ENOUGH_FOR_EPISODES = 300;

  private final List<Logger> engines =
      List.of(
          logger("io.bowline.consumer"),
          logger("io.bowline.producer"),
          logger("io.bowline.outbox"));

  private static Logger logger(String name) {
    return (Logger) LoggerFactory.getLogger(name);
  }

  @BeforeEach
  void keepQuietAboutTroubleOnPurpose() {
    engines.forEach(logger -> logger.setLevel(Level.OFF));
  }

  @AfterEach
  void speakAgain() {
    engines.forEach(logger -> logger.setLevel(null));
  }

  @Test
  void noSeedBreaksAPromise() {
    int seeds = Integer.getInteger("bowline.seeds", LONG ? 2_000 : 100);
    Map<String, Integer> counts = new TreeMap<>();
    for (long seed : Seed.series(seeds)) {
      SimulationResult result = Simulation.of(seed).run();
      if (seeds == 1) {
        logger("io.bowline.seed").info("The scenario:\n{}", String.join("\n", result.events()));
      }
      result.check();
      result.counts().forEach((what, count) -> counts.merge(what, count, Integer::sum));
    }
    LoggerFactory.getLogger("io.bowline.seed")
        .info("-Dbowline.seed={} -Dbowline.seeds={} repeats this: {}", Seed.value(), seeds, counts);
    if (seeds >= 100) {
      counts.forEach((what, count) -> assertTrue(count > 0, () -> "Never seen: " + what));
    }
  }

  @Test
  void noSeedMakesRelaysLoseOrReorderAMessage() {
    Set<String> seen = new TreeSet<>();
    int seeds = Integer.getInteger("bowline.seeds", LONG ? 500 : 15);
    for (long seed : Seed.series(seeds)) {
      SimulationResult result = relays(Simulation.of(seed));
      assertEquals(List.of(), result.wrongs(), "seed " + seed);
      seen.addAll(result.counts().keySet());
    }
    List<String> needed =
        List.of(
            "late commits",
            "restores",
            "parked keys",
            "moves",
            "checked sends",
            "relays without broker",
            "isolations noticed");
    assertTrue(seeds < 15 || seen.containsAll(needed), () -> "Only seen: " + seen);
    assertEquals(relays(Simulation.of(1)).events(), relays(Simulation.of(1)).events());
  }

  /** Relays send runs only to a broker whose sends do not fail one by one. */
  @Test
  void noSeedLetsARowOfARunPassARefusedOne() {
    LongStream.iterate(Seed.value(), seed -> seed + 1)
        .filter(SimulationTest::hasOnlyCuts)
        .limit(Integer.getInteger("bowline.seeds", LONG ? 200 : 10))
        .forEach(
            seed -> assertEquals(List.of(), relays(Simulation.of(seed)).wrongs(), "seed " + seed));
  }

  private static boolean hasOnlyCuts(long seed) {
    return new SimulatedFaultRates(new VirtualTimeScheduler(seed)).sendsFailOnlyByDisconnect();
  }

  @Test
  void smallSeedsChooseBothKindsOfFaults() {
    long onlyCuts = LongStream.rangeClosed(1, 100).filter(SimulationTest::hasOnlyCuts).count();
    assertTrue(onlyCuts >= 15 && onlyCuts <= 50, onlyCuts + " of 100 have only cuts");
  }

  @Test
  void aRowThatIsDeletedThoughItWasNotStoredIsSeen() {
    seen(
        "was never processed",
        ENOUGH,
        seed -> relays(Simulation.of(seed).flaw(BrokerFlaw.CONFIRMS_WHAT_IT_LOST)));
  }

  private static SimulationResult relays(Simulation plan) {
    return new RelayScenario(plan).play();
  }

  @Test
  void theSameSeedGivesTheSameEvents() {
    for (long seed = 1; seed <= 20; seed++) {
      List<String> first = Simulation.of(seed).run().events();
      assertEquals(first, Simulation.of(seed).run().events(), "seed " + seed);
      assertNotEquals(first, Simulation.of(seed + 100).run().events(), "seed " + seed);
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void eachFlawOfABrokerIsSeen(BrokerFlaw flaw) {
    String wrong =
        switch (flaw) {
          case HANDS_OUT_OF_ORDER -> "came before an earlier one";
          case REFUSES_WHAT_IT_STORED -> "is REJECTED and yet stored";
          case HANDS_OUT_TOO_MANY -> "holds deliveries";
          default -> "is CONFIRMED and was never processed";
        };
    seen(wrong, seed -> Simulation.of(seed).flaw(flaw));
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void eachFlawOfIsolationIsSeen(SimulatedTransportFlaw flaw) {
    String wrong =
        switch (flaw) {
          case IGNORES_THE_ROOM_OF_A_LANE -> "the other lanes finish while a key fails";
          case HIDES_THE_LIMIT_OF_A_LANE -> "health does not name the key";
          case COUNTS_ONLY_BODIES -> "holds bytes";
          case POLLS_LONG_WHILE_UNSETTLED -> "health is STUCK for a back-off";
          default -> "sent again while the broker is only slow";
        };
    seen(wrong, ENOUGH_FOR_EPISODES, seed -> new SimulatedSystem(Simulation.of(seed)).run(flaw));
  }

  @Test
  void aLossIsNamedByTheGroupThatMissesIt() {
    seen("reports a gap", seed -> Simulation.of(seed).flaw(BrokerFlaw.LOSES_WHAT_IT_STORED));
  }

  @Test
  void aProducerThatConfirmsEarlyIsSeen() {
    seen(
        "is CONFIRMED and was never processed",
        seed -> Simulation.of(seed).producers(EarlyProducer::new));
  }

  @Test
  void aConsumerThatAcknowledgesBeforeTheWorkIsSeen() {
    seen(
        "was acknowledged before it was processed",
        seed -> Simulation.of(seed).members(EarlyMember::new));
  }

  private static void seen(String wrong, LongFunction<Simulation> runs) {
    seen(wrong, ENOUGH, seed -> runs.apply(seed).run());
  }

  private static void seen(String wrong, int enough, LongFunction<SimulationResult> runs) {
    for (long seed = 1; seed <= enough; seed++) {
      List<String> wrongs = runs.apply(seed).wrongs();
      if (wrongs.stream().anyMatch(one -> one.contains(wrong))) {
        return;
      }
    }
    fail("Not seen in " + enough + " simulations: " + wrong);
  }
}
