// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.Seed;
import io.bowline.testkit.simulation.ProtectionScenario.Calls;
import io.bowline.testkit.simulation.ProtectionScenario.Protection;
import io.bowline.testkit.simulation.ProtectionScenario.Result;
import io.bowline.testkit.simulation.ProtectionScenario.Traffic;
import io.bowline.testkit.simulation.ProtectionScenario.Trouble;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Runs equal traffic without any protection, and with each one. */
@ExtendWith(Seed.class)
@Isolated("sets log levels")
final class ProtectionSimulationTest {
  private static final int ROUNDS =
      Integer.getInteger("bowline.seeds", Boolean.getBoolean("bowline.long") ? 20 : 2);

  private final Logger engine = (Logger) LoggerFactory.getLogger("io.bowline.consumer");

  @BeforeEach
  void silenceTheEngine() {
    engine.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreTheLogLevel() {
    engine.setLevel(null);
  }

  private static void forEachTraffic(
      Calls calls, Trouble trouble, BiConsumer<Long, Traffic> check) {
    Random random =
        new Random(Seed.value() * 31 + calls.name().hashCode() + trouble.name().hashCode());
    for (int round = 0; round < ROUNDS; round++) {
      check.accept(random.nextLong(), Traffic.draw(calls, trouble, random));
    }
  }

  @ParameterizedTest
  @EnumSource
  void goodMessagesFinishBesideBadOnesWithEveryProtection(Calls calls) {
    Result clean = new Result(Set.of(), Set.of(), List.of());
    for (Trouble trouble : List.of(Trouble.BUG, Trouble.REFUSAL)) {
      forEachTraffic(
          calls,
          trouble,
          (seed, traffic) -> {
            for (Protection protection : Protection.values()) {
              Result result = new ProtectionScenario(seed, traffic, protection).play();
              assertEquals(clean, result, protection + " with " + traffic);
            }
          });
    }
  }

  @ParameterizedTest
  @EnumSource
  void anOutageCostsGoodMessagesOnlyWithoutABreaker(Calls calls) {
    Set<Protection> breakers =
        Set.of(Protection.BREAKER, Protection.BREAKER_OF_NAMED_FAILURES, Protection.ALL);
    forEachTraffic(
        calls,
        Trouble.OUTAGE,
        (seed, traffic) -> {
          for (Protection protection : Protection.values()) {
            Result result = new ProtectionScenario(seed, traffic, protection).play();
            String run = protection + " with " + traffic;
            Set<Integer> dead = breakers.contains(protection) ? Set.of() : result.goodButDead();
            assertEquals(new Result(Set.of(), dead, List.of()), result, run);
            assertFalse(protection == Protection.NONE && dead.isEmpty(), run);
          }
        });
  }
}
