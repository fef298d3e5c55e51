// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.simulation.ProtectionScenario.Calls;
import io.bowline.testkit.simulation.ProtectionScenario.Protection;
import io.bowline.testkit.simulation.ProtectionScenario.Result;
import io.bowline.testkit.simulation.ProtectionScenario.Traffic;
import io.bowline.testkit.simulation.ProtectionScenario.Trouble;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
      Integer.getInteger("bowline.seeds", Boolean.getBoolean("bowline.long") ? 20 : 1);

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

  /** Returns how long the good messages took. */
  private static Duration playClean(Traffic traffic, Protection protection) {
    ProtectionScenario scenario = new ProtectionScenario(Seed.value(), traffic, protection);
    assertEquals(
        new Result(Set.of(), Set.of(), List.of()),
        scenario.play(),
        protection + " with " + traffic.keys() + " keys");
    return scenario.goodOnesTook();
  }

  @ParameterizedTest
  @EnumSource
  void aBurstBeyondTheMemoryDelaysGoodMessagesOnlyByTheLimitOfTheBreaker(Calls calls) {
    for (int keys : List.of(2, 1_000)) {
      Traffic burst = Traffic.burst(calls, keys, 60);
      Duration without = playClean(burst, Protection.SMALL_MEMORY);
      Duration with = playClean(burst, Protection.BREAKER_AND_SMALL_MEMORY);
      // Back-offs have jitter, and the last probe comes after the limit.
      Duration most =
          without.plus(without.dividedBy(10)).plus(ProtectionScenario.LIMIT).plusSeconds(8);
      assertTrue(with.compareTo(most) < 0, with + " instead of " + without + ", " + keys + " keys");
    }
  }

  /** Each of the two consumers gets more than it normally reads ahead. */
  @Test
  @Tag("long")
  void goodMessagesBehindABurstWithinTheMemoryDoNotWaitForTheLimit() {
    Duration took = playClean(Traffic.burst(Calls.SINGLE, 10_000, 2_400), Protection.BREAKER);
    assertTrue(took.compareTo(ProtectionScenario.LIMIT.dividedBy(2)) < 0, took::toString);
  }

  @ParameterizedTest
  @EnumSource
  void anOutageCostsGoodMessagesOnlyWithoutABreaker(Calls calls) {
    Set<Protection> breakers =
        Set.of(
            Protection.BREAKER,
            Protection.BREAKER_OF_NAMED_FAILURES,
            Protection.BREAKER_AND_SMALL_MEMORY,
            Protection.ALL);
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

  /** With few messages in memory, the untried ones soon run out, which is the worst case. */
  @Test
  void aLongOutageCostsOnlyAFewMessagesAnHourAndHealthNamesTheChoice() {
    var result =
        new PartnerScenario(Seed.value(), 5_000, 1)
            .play(Duration.ofHours(1), consumer -> consumer.maxInMemory(8, 1 << 20), _ -> false);
    assertTrue(result.deadLetters() > 0 && result.deadLetters() <= 10, result::toString);
    assertTrue(result.health().contains("giveUpAfter"), result::toString);
  }

  /** The orders are large, since simulating hours with 32,000 in memory would take too long. */
  @Test
  @Tag("long")
  void anOutageOfTwoHoursCostsNoneOfAMillionOrders() {
    var result =
        new PartnerScenario(Seed.value(), 1_000_000, 100_000)
            .play(Duration.ofHours(2), consumer -> consumer, _ -> false);
    assertEquals(0, result.deadLetters());
    assertTrue(result.health().contains("held back"), result::toString);
  }

  @Test
  void aPartnerWithAQuotaForEachMinuteCostsAtMostAFewMessages() {
    Map<Long, Integer> calls = new HashMap<>();
    assertFewDeadLetters(now -> calls.merge(now.toMinutes(), 1, Integer::sum) <= 50);
  }

  @Test
  void aPartnerThatFailsPartOfTheTimeCostsAtMostAFewMessages() {
    assertFewDeadLetters(now -> now.toSeconds() % 3 == 0);
  }

  /** A message can meet the beginning of a failure with each of its attempts. */
  private static void assertFewDeadLetters(Predicate<Duration> partner) {
    var result =
        new PartnerScenario(Seed.value(), 5_000, 1)
            .play(Duration.ofMinutes(40), consumer -> consumer.maxInMemory(500, 1 << 20), partner);
    assertTrue(result.deadLetters() <= 8, result::toString);
    assertTrue(result.handled() > 1_000, result::toString);
  }
}
