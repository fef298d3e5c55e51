// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.simulation.FaultyRetryStore.Flaw;
import io.bowline.testkit.simulation.RetryLedger.Seen;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link RetryScenario} from many seeds. {@code noSeedBreaksAPromise} with {@code
 * -Dbowline.seed=… -Dbowline.seeds=1} replays one and logs all its events.
 */
@ExtendWith(Seed.class)
@Isolated("sets log levels")
final class RetryStoreSimulationTest {
  private static final int AT_LEAST = 50;

  /**
   * A search for a race or a flaw ends when it is found, and fails after so many seeds. Which seed
   * shows it changes with the engine.
   */
  private static final int ENOUGH = 1_000;

  private final List<Logger> engines =
      List.of(logger("io.bowline.consumer"), logger("io.bowline.producer"));

  private static Logger logger(String name) {
    return (Logger) LoggerFactory.getLogger(name);
  }

  @BeforeEach
  void silenceTheEngines() {
    engines.forEach(logger -> logger.setLevel(Level.OFF));
  }

  @AfterEach
  void restoreTheLogLevels() {
    engines.forEach(logger -> logger.setLevel(null));
  }

  private static SimulationResult run(long seed, Flaw flaw) {
    return new RetryScenario(seed, flaw).play();
  }

  private static void check(SimulationResult result) {
    assertEquals(
        List.of(),
        result.wrongs(),
        "Replay it by RetryStoreSimulationTest#noSeedBreaksAPromise -Dbowline.seeds=1"
            + " -Dbowline.seed="
            + result.seed());
  }

  @Test
  void everyRaceOccursAndBreaksNoPromise() {
    Set<Seen> unseen = EnumSet.allOf(Seen.class);
    for (int i = 0; i < AT_LEAST || (i < ENOUGH && !unseen.isEmpty()); i++) {
      SimulationResult result = run(Seed.value() + i, Flaw.NONE);
      check(result);
      unseen.removeIf(seen -> result.counts().containsKey(seen.name()));
    }
    assertEquals(Set.of(), unseen, "Not seen in " + ENOUGH + " simulations");
  }

  @Test
  @Tag("long")
  void noSeedBreaksAPromise() {
    int seeds = Integer.getInteger("bowline.seeds", 2_000);
    for (long seed : Seed.series(seeds)) {
      SimulationResult result = run(seed, Flaw.NONE);
      if (seeds == 1) {
        logger("io.bowline.seed").info("The scenario:\n{}", String.join("\n", result.events()));
      }
      check(result);
    }
  }

  @Test
  void theSameSeedGivesTheSameEvents() {
    for (long seed = 1; seed <= 5; seed++) {
      assertEquals(run(seed, Flaw.NONE).events(), run(seed, Flaw.NONE).events(), "seed " + seed);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "IGNORES_THE_CLAIM, on an old message|two handlers",
    "IGNORES_THE_TOKEN, on an old message|two handlers",
    "DROPS_KNOWN_IDS, on an old message",
    "OMITS_ENTERED_KEYS, overtakes",
    "OMITS_CLAIMED_KEYS, overtakes",
    "HIDES_MISSING_KEYS, was acknowledged before",
    "LEASES_TWICE, two handlers"
  })
  void eachFlawOfAStoreIsSeen(Flaw flaw, String wrong) {
    assertTrue(
        LongStream.rangeClosed(1, ENOUGH)
            .anyMatch(seed -> run(seed, flaw).wrongs().toString().matches(".*(" + wrong + ").*")),
        "Not seen in " + ENOUGH + " simulations");
  }
}
