// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.micro;

import io.bowline.gap.engine.BodyCheck;
import io.bowline.gap.engine.GapDetector;
import io.bowline.gap.engine.SequenceCheckResult;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import java.util.List;
import java.util.Map;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.Blackhole;

/**
 * The cost of loss detection for one message: writing the stamp with its numbers and digest in the
 * producer; reading it, comparing the digest and two calls of the gap detector in the consumer.
 * Compare it with the end-to-end benchmarks.
 */
@State(Scope.Thread)
public class LossDetectionBenchmark extends MicroBenchmark {
  private static final int LANES = 8;
  private static final int KEYS = 10_000;
  private static final String TOPIC = "benchmark";
  private static final String ID = "0199e7a2-7c1b-7000-8000-3f2a9c51d0aa";

  /** The number of messages between two saves of the state. */
  private static final int MESSAGES_PER_SAVE = 512;

  /** Bytes of a body. */
  @Param({"100", "1024"})
  public int body = 100;

  private final StampCodec.Writer writer = StampCodec.writer("trade-service", 0x19aa3c5e8d01f2L);
  private final Digest digest = new Digest(TOPIC);
  private final BodyCheck check = new BodyCheck(TOPIC);
  private final GapDetector detector = new GapDetector(TOPIC, "group", GapDetector.DEFAULT_GRACE);
  private final String[] keys = new String[KEYS];
  private final Origin[] origins = new Origin[LANES];
  private byte[] bodyContent = {};
  private long sentCount;

  /**
   * Prepares the body, keys and origins, and restores each lane, so that the gap detector collects
   * state to save.
   */
  @Setup
  public void prepare() {
    bodyContent = new byte[body];
    for (int key = 0; key < KEYS; key++) {
      keys[key] = "key-" + key;
    }
    for (int lane = 0; lane < LANES; lane++) {
      origins[lane] = new Origin(TOPIC, lane, "0", ID);
      detector.restoreLane(lane, List.of(), 0);
    }
  }

  private Map<String, String> stampHeaders(long number) {
    long ofLane = number / LANES + 1;
    LaneNumber lane =
        new LaneNumber(
            (int) (number % LANES),
            ofLane,
            Math.min(ofLane - 1, 5),
            List.of(),
            0,
            LaneNumber.NOT_KNOWN);
    KeyNumber key = new KeyNumber(number / KEYS + 1, 0, number < KEYS);
    return Map.of(StampCodec.HEADER, writer.write(ID, key, lane, digest.of(bodyContent)));
  }

  /** Measures writing the stamp of one message. */
  @Benchmark
  public Map<String, String> stamping() {
    return stampHeaders(sentCount++);
  }

  /** Measures writing the stamp, plus the consumer's body check and gap detection. */
  @Benchmark
  public SequenceCheckResult stampingAndDetection(Blackhole saved) {
    long number = sentCount++;
    int lane = (int) (number % LANES);
    String key = keys[(int) (number % KEYS)];
    Received message = Received.of(origins[lane], key, stampHeaders(number), bodyContent);
    saved.consume(check.look(message));
    SequenceCheckResult sight = detector.onMessageArrived(lane, message, false, 1_000);
    detector.markCompleted(lane, message, false);
    if (number % MESSAGES_PER_SAVE == 0) {
      saved.consume(detector.takeChangedStates());
    }
    return sight;
  }
}
