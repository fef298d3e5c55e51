// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.engine.Seed;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link CombinationScenario} from many seeds. {@code noSeedBreaksAPromise} with {@code
 * -Dbowline.seed=… -Dbowline.seeds=1} replays one and logs all its events.
 */
@ExtendWith(Seed.class)
@Isolated("sets log levels")
final class CombinationSimulationTest {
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

  private static void check(List<Long> seeds) {
    List<String> broken = new ArrayList<>();
    for (long seed : seeds) {
      CombinationScenario scenario = new CombinationScenario(seed);
      SimulationResult result = scenario.play();
      if (seeds.size() == 1) {
        logger("io.bowline.seed").info("The scenario:\n{}", String.join("\n", result.events()));
      }
      if (!result.wrongs().isEmpty()) {
        broken.add(
            "seed %d with %s: %s"
                .formatted(
                    seed,
                    scenario.features,
                    result.wrongs().stream().distinct().limit(8).toList()));
      }
    }

    assertTrue(
        broken.isEmpty(),
        "Replay one by CombinationSimulationTest#noSeedBreaksAPromise -Dbowline.seeds=1"
            + " -Dbowline.seed=N\n"
            + String.join("\n", broken));
  }

  @Test
  void everyPairOfFeaturesKeepsThePromises() {
    Set<Set<Feature>> untested = Feature.pairs(EnumSet.allOf(Feature.class));
    List<Long> seeds = new ArrayList<>();
    for (long seed = Seed.value(); !untested.isEmpty(); seed++) {
      if (untested.removeAll(Feature.pairs(new CombinationScenario(seed).features))) {
        seeds.add(seed);
      }
    }
    check(seeds);
  }

  @Test
  @Tag("long")
  void noSeedBreaksAPromise() {
    List<Long> seeds = new ArrayList<>();
    for (long seed : Seed.series(Integer.getInteger("bowline.seeds", 200))) {
      seeds.add(seed);
    }
    check(seeds);
  }

  @Test
  void theSameSeedGivesTheSameEvents() {
    assertEquals(
        new CombinationScenario(1).play().events(), new CombinationScenario(1).play().events());
  }
}
