// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static io.bowline.conventions.Findings.CORE;
import static io.bowline.conventions.Findings.finds;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Each banned call is found at its line, where it is banned. */
final class CallRulesTest {

  @Test
  void timeAndChanceAreFoundInCore() {
    String text =
        """
        class A {
          long a = System.currentTimeMillis();
          double b = Math.random();
          Object c = new java.util.Random(7);
          Object d = Instant.now();
          java.util.function.LongSupplier e = System::currentTimeMillis;
          Object f = Instant.now(clock);
          long g = System.nanoTime();
          Object h = new Randomness();
        }
        """;
    finds(CallRules::timeAndChance, CORE, text, 2, 3, 4, 5, 6);
    finds(CallRules::timeAndChance, "core/src/test/java/io/bowline/", text);
    finds(CallRules::timeAndChance, "examples/src/main/java/io/bowline/", text);
  }

  @Test
  void aChainOfTestsOfASealedTypeIsFound() {
    String text =
        """
        sealed interface A {
          record B() implements A {}
          record C() implements A {}
          default void a(Object one) {
            if (one instanceof B b) {} else if (one instanceof A.C) {}
            if (one instanceof B) {} else if (one instanceof String) {}
          }
        }
        """;
    var rules = new SealedTypeRules(List.of(new SourceFile("A.java", text)));
    finds(rules::chainsOfTests, CORE, text, 5);
  }

  @Test
  void anEndOfAListByItsIndexIsFound() {
    String text =
        """
        class A {
          void a(List<String> words, ByteBuffer bytes) {
            words.get(0);
            words.remove(words.size() - 1);
            words.add(0, "first");
            bytes.get(0);
          }
          void b(List<String> pair) {
            pair.get(0).equals(pair.get(1));
            pair.get(pair.size() - 1);
          }
        }
        """;
    finds(CallRules::endsOfLists, CORE, text, 3, 4, 5, 10);
  }

  @Test
  void theClockOfTheMachineIsFoundInStores() {
    String text =
        """
        class A {
          long a = System.currentTimeMillis();
          Object b = Instant.now();
          Object c = Clock.systemUTC();
          long d = System.nanoTime();
        }
        """;
    finds(CallRules::timeOfStores, "stores/redis/src/main/java/io/bowline/", text, 2, 3, 4);
    finds(CallRules::timeOfStores, "stores/redis/src/test/java/io/bowline/", text);
    finds(CallRules::timeOfStores, CORE, text);
  }

  @Test
  void aSleepIsFoundInTestsToo() {
    finds(
        CallRules::sleeping,
        "core/src/test/java/io/bowline/",
        """
        import static java.lang.Thread.sleep;
        class A {
          void a() {
            Thread.sleep(1);
            java.util.concurrent.TimeUnit.SECONDS.sleep(1);
            MILLISECONDS.sleep(1);
            run(Thread::sleep);
            server.sleep(1);
            sleep();
          }
        }
        """,
        1,
        4,
        5,
        6,
        7);
  }

  @Test
  void aTimeLimitOfATestsOwnIsFound() {
    String text =
        """
        @Timeout(60)
        class A {
          void a() {
            latch.await(10, TimeUnit.SECONDS);
            future.get(1_500, MILLISECONDS);
            queue.poll(1, TimeUnit.MINUTES);
            queue.poll(1, TimeUnit.SECONDS);
            future.get(50, MILLISECONDS);
            process.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS);
            map.get(10);
          }
        }
        """;
    finds(CallRules::timeLimits, "core/src/test/java/io/bowline/", text, 4, 5, 6, 1);
    finds(CallRules::timeLimits, "testing/testkit/src/main/java/io/bowline/", text, 4, 5, 6, 1);
    finds(CallRules::timeLimits, CORE, text);
  }

  @Test
  void anImpoliteCallIsFound() {
    String text =
        """
        class A {
          void a(Exception e) {
            e.printStackTrace();
            System.exit(1);
            Runtime.getRuntime().halt(1);
            System.out.println();
            print(System.err);
            process.exit();
          }
        }
        """;
    String examples = "examples/src/main/java/io/bowline/";
    finds(CallRules::stackTraces, CORE, text, 3);
    finds(CallRules::stackTraces, examples, text);
    finds(CallRules::exits, CORE, text, 4, 5);
    finds(CallRules::exits, examples, text);
    finds(CallRules::printing, CORE, text, 6, 7);
    finds(CallRules::printing, examples, text);
    finds(CallRules::printing, CORE, text.replace("void a(", "public static void main("));
  }
}
