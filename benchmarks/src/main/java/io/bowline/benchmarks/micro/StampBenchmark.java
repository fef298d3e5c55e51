// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.micro;

import io.bowline.id.UuidV7Ids;
import io.bowline.message.LaneNumber;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import java.util.List;
import java.util.Optional;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** Writing and reading a stamp, and generating an id. */
@State(Scope.Thread)
public class StampBenchmark extends MicroBenchmark {
  private final UuidV7Ids ids = UuidV7Ids.system();
  private final String id = ids.next();
  private final String encodedStamp = StampCodec.write(newStamp(1_000_000));
  private final StampCodec.Writer writer = StampCodec.writer("trade-service", 0x19aa3c5e8d01f2L);
  private final Digest digest = new Digest("benchmark");
  private final byte[] body = new byte[100];
  private long sequence = 1_000_000;

  private Stamp newStamp(long number) {
    KeyNumber ofKey = new KeyNumber(number, 0, false);
    LaneNumber ofLane = new LaneNumber(7, number, 200, List.of(), 0, LaneNumber.NOT_KNOWN);
    return new Stamp(id, "trade-service", 0x19aa3c5e8d01f2L, ofKey, ofLane, number & 0xffff_ffffL);
  }

  /** Measures generating one id. */
  @Benchmark
  public String id() {
    return ids.next();
  }

  /** Measures encoding a stamp as text. */
  @Benchmark
  public String write() {
    long number = sequence++;
    LaneNumber ofLane = new LaneNumber(7, number, 200, List.of(), 0, LaneNumber.NOT_KNOWN);
    return writer.write(id, new KeyNumber(number, 0, false), ofLane, number & 0xffff_ffffL);
  }

  /** The digest of a body of 100 bytes. */
  @Benchmark
  public long digest() {
    return digest.of(body);
  }

  /** Measures parsing a stamp from text. */
  @Benchmark
  public Optional<Stamp> read() {
    return StampCodec.read(encodedStamp);
  }
}
