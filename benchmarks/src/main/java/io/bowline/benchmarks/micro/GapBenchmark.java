// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.micro;

import io.bowline.gap.engine.GapDetector;
import io.bowline.gap.engine.SequenceCheckResult;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * The gap detector's cost for each message: ordered messages of one producer, in as many lanes as
 * chains are configured, with their headers parsed in advance. At the end the lanes start again,
 * which takes a small part of the time.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class GapBenchmark extends MicroBenchmark {
  private static final int MESSAGES = 1 << 18;

  /** How many chains of sequence numbers the detector tracks, one for each lane. */
  @Param({"1", "1000"})
  public int chains = 1_000;

  /** How many keys there are; 0 for messages without key. */
  @Param({"0", "10000", "100000"})
  public int keys = 10_000;

  private final Received[] messages = new Received[MESSAGES];
  private final int[] laneOfMessage = new int[MESSAGES];
  private GapDetector detector = newDetector();
  private int nextMessageIndex;

  private static GapDetector newDetector() {
    return new GapDetector("benchmark", "group", GapDetector.DEFAULT_GRACE);
  }

  @Setup
  public void prepareMessages() {
    SplittableRandom random = new SplittableRandom(1);
    int[] ofKeys = new int[Math.max(1, keys)];
    for (int i = 0; i < MESSAGES; i++) {
      int key = keys == 0 ? 0 : random.nextInt(keys);
      int lane = (keys == 0 ? i : key) % chains;
      ofKeys[key]++;
      laneOfMessage[i] = lane;
      messages[i] = stampedMessage(lane, nextLaneNumber(lane), keys == 0 ? -1 : key, ofKeys[key]);
    }
  }

  private int[] lastNumberByLane = new int[0];

  private int nextLaneNumber(int lane) {
    if (lastNumberByLane.length < chains) {
      lastNumberByLane = new int[chains];
    }
    return ++lastNumberByLane[lane];
  }

  private static Received stampedMessage(int lane, long numberInLane, int key, long keyNumber) {
    LaneNumber ofLane =
        new LaneNumber(
            lane, numberInLane, Math.min(numberInLane - 1, 5), List.of(), 0, LaneNumber.NOT_KNOWN);
    KeyNumber number = key < 0 ? null : new KeyNumber(keyNumber, 0, false);
    Stamp stamp = new Stamp("id", "trade-service", 0x19aa3c5e8d01f2L, number, ofLane, 7);
    Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
    Origin origin = new Origin("benchmark", lane, "0", "id");
    return Received.of(origin, key < 0 ? null : "key-" + key, headers, new byte[0]);
  }

  /** Measures how the gap detector processes the arrival of one message. */
  @Benchmark
  public SequenceCheckResult observe() {
    if (nextMessageIndex == MESSAGES) {
      nextMessageIndex = 0;
      detector = newDetector();
    }
    int at = nextMessageIndex++;
    return detector.onMessageArrived(laneOfMessage[at], messages[at], false, 1_000);
  }
}
