// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.micro.GapBenchmark;
import io.bowline.benchmarks.micro.ProducerBenchmark;
import io.bowline.benchmarks.micro.StampBenchmark;
import io.bowline.gap.engine.SequenceCheckResult;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The harness runs through. What it measures in so short a time decides nothing. */
final class BenchmarksTest {

  /** What a run of one short round prints. */
  static String printed(String side, String broker) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    String[] shortest = {
      side, broker, "--sizes", "100", "--seconds", "0.05", "--rounds", "1", "--warm-ups", "0"
    };
    try (PrintStream out = new PrintStream(bytes, true, UTF_8)) {
      new Benchmarks(BenchmarkOptions.parse(shortest), out).run();
    }
    return bytes.toString(UTF_8);
  }

  /** How many contestants have a line in a table. */
  static long lines(String printed, String who) {
    return printed.lines().filter(line -> line.startsWith("| 100 | " + who)).count();
  }

  @Test
  void eachContestantHasALineInEachTable() throws Exception {
    String printed = printed("send", "none");
    assertEquals(4, lines(printed, "Bowline"), printed);
    assertTrue(printed.contains("1.00 (1.00 to 1.00)"), printed);
  }

  @Test
  void microBenchmarksRun() {
    StampBenchmark stamp = new StampBenchmark();
    assertTrue(stamp.read().isPresent());
    assertTrue(stamp.write().contains(stamp.id().substring(0, 1)));
    GapBenchmark gaps = new GapBenchmark();
    gaps.prepareMessages();
    assertEquals(SequenceCheckResult.BASELINE, gaps.observe());
    ProducerBenchmark producer = new ProducerBenchmark();
    producer.open();
    assertEquals("benchmark", producer.oneByOne(new ProducerBenchmark.Caller()).topic());
    producer.close();
  }

  @Test
  void theCommandLineIsUnderstood() {
    BenchmarkOptions options =
        BenchmarkOptions.parse(
            "kafka", "--seconds", "1.5", "--sizes", "7,8", "--only", "one by one: ba");
    assertEquals(Duration.ofMillis(1500), options.measurementDuration());
    assertEquals("[kafka] [7, 8]", options.brokers() + " " + options.bodySizes());
    assertEquals(2, options.benchmarkKinds().size());
    assertEquals("[kafka, none]", BenchmarkOptions.parse("kafka", "none").brokers().toString());
    assertEquals("[CONSUME]", BenchmarkOptions.parse("consume").benchmarkKinds().toString());
    assertEquals("[EFFECTS]", BenchmarkOptions.parse("effects").benchmarkKinds().toString());
    assertEquals("[OUTBOX]", BenchmarkOptions.parse("outbox").benchmarkKinds().toString());
    assertTrue(options.isSelected("one by one", "bare"));
    assertTrue(!options.isSelected("one by one", "Bowline"));
    assertThrows(IllegalArgumentException.class, () -> BenchmarkOptions.parse("--fast"));
    assertThrows(IllegalArgumentException.class, () -> BenchmarkOptions.parse("--sizes"));
  }

  @Test
  void everyNamedKindIsSelected() {
    assertEquals(
        "[SEND, OUTBOX]", BenchmarkOptions.parse("outbox", "send").benchmarkKinds().toString());
  }

  @Test
  void theFirstSelectedContestantReplacesABaselineThatIsLeftOut() {
    List<NamedContestant<Integer>> all =
        List.of(
            NamedContestant.baseline("bare", 1),
            new NamedContestant<>("hand-written", "bare", 2),
            new NamedContestant<>("Bowline", "bare", 3));

    assertEquals(all, BenchmarkOptions.parse().selectContestants("pipelined", all));
    assertEquals(
        List.of(
            NamedContestant.baseline("hand-written", 2),
            new NamedContestant<>("Bowline", "hand-written", 3)),
        BenchmarkOptions.parse("--only", "hand|Bow").selectContestants("pipelined", all));
  }
}
