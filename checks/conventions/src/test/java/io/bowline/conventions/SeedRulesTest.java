// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static io.bowline.conventions.Findings.CORE;
import static io.bowline.conventions.Findings.finds;

import org.junit.jupiter.api.Test;

/** Each random choice that cannot be repeated is found at its line. */
final class SeedRulesTest {
  private static final String TESTS = "core/src/test/java/io/bowline/";

  @Test
  void chanceWithoutAFixedSeedIsFoundInTestsAndKits() {
    String text =
        """
        class A {
          Object a = new Random();
          Object b = new java.util.SplittableRandom(System.nanoTime());
          long seed = System.currentTimeMillis();
          long c = Long.getLong("bowline.seed", 7);
          int d = ThreadLocalRandom.current().nextInt(3);
          double e = Math.random();
          Object f = RandomGenerator.getDefault();
          void g() { Collections.shuffle(list); }
          void h() { Collections.shuffle(list, new Random(7)); }
          Object i = new Random(Seed.value());
          long begun = System.nanoTime();
        }
        """;
    finds(SeedRules::chance, TESTS, text, 2, 3, 4, 5, 6, 7, 8, 9);
    finds(
        SeedRules::chance,
        "testing/testkit/src/main/java/io/bowline/",
        text,
        2,
        3,
        4,
        5,
        6,
        7,
        8,
        9);
    finds(SeedRules::chance, CORE, text);
  }

  @Test
  void aSeedWithoutItsExtensionIsFound() {
    String text = "class A { long a = Seed.value(); }";
    finds(SeedRules::reporting, TESTS, text, 1);
    finds(SeedRules::reporting, TESTS, "@ExtendWith(Seed.class) " + text);
  }
}
