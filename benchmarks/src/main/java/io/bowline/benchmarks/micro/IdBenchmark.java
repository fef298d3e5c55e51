// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.micro;

import io.bowline.id.BlockIds;
import io.bowline.id.MessageIds;
import io.bowline.id.SnowflakeIds;
import io.bowline.id.UuidV7Ids;
import io.bowline.testkit.memory.InMemoryIdBlocks;
import io.bowline.testkit.memory.InMemoryWorkerLeases;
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
 * The cost of generating one id, with stores in memory. {@code -t 2} uses two threads. Snowflake
 * ids are limited to 4,096 a millisecond.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class IdBenchmark extends MicroBenchmark {
  /** The kind of ids; a number is the size of a block. */
  @Param({"uuid", "snowflake", "snowflake-leased", "blocks-1000", "blocks-100000"})
  public String kind = "uuid";

  private MessageIds ids = UuidV7Ids.system();

  /** Opens the id generator of the selected kind. */
  @Setup
  public void open() {
    ids =
        switch (kind) {
          case "uuid" -> UuidV7Ids.system();
          case "snowflake" -> SnowflakeIds.worker(7).prefix("").open();
          case "snowflake-leased" ->
              SnowflakeIds.leased(new InMemoryWorkerLeases()).prefix("").open();
          default ->
              BlockIds.of(new InMemoryIdBlocks())
                  .prefix("")
                  .blockSize(Integer.parseInt(kind.replace("blocks-", "")))
                  .open();
        };
  }

  /** Measures generating one id. */
  @Benchmark
  public String next() {
    return ids.next();
  }
}
