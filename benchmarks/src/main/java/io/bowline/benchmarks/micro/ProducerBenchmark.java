// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.micro;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.transport.Receipt;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The whole path of a message through the producer, with a transport that confirms it: window, key,
 * stamp and result. A full window blocks the callers, so the time is that of the slowest stage.
 */
@State(Scope.Benchmark)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class ProducerBenchmark extends MicroBenchmark {
  private static final int KEYS = 10_000;

  /** The confirming thread: the sender's, or a separate one in batches. */
  @Param({"at-once", "threaded"})
  public String confirmed = "at-once";

  private final String[] keys = new String[KEYS];
  private final byte[] body = new byte[100];
  private Bowline bowline = Bowline.connect("none://at-once");
  private ReliableProducer producer = bowline.producer("benchmark").open();

  /** The state of one sending thread: its source of random keys. */
  @State(Scope.Thread)
  public static class Caller {
    private final SplittableRandom random = new SplittableRandom(1);
  }

  /** Opens the producer. */
  @Setup
  public void open() {
    for (int i = 0; i < KEYS; i++) {
      keys[i] = "key-" + i;
    }
    bowline.close();
    bowline = Bowline.connect("none://" + confirmed);
    producer = bowline.producer("benchmark").open();
  }

  /** Closes the Bowline instance. */
  @TearDown
  public void close() {
    bowline.close();
  }

  private CompletableFuture<Receipt> send(Caller caller) {
    String key = keys[caller.random.nextInt(KEYS)];
    return producer.send(Message.to("benchmark").key(key).body(body));
  }

  /** Measures sending from one thread that does not wait for receipts. */
  @Benchmark
  public CompletableFuture<Receipt> oneCaller(Caller caller) {
    return send(caller);
  }

  /** Measures sending from four threads that do not wait for receipts. */
  @Benchmark
  @Threads(4)
  public CompletableFuture<Receipt> fourCallers(Caller caller) {
    return send(caller);
  }

  /** One caller who waits for each receipt. */
  @Benchmark
  public Receipt oneByOne(Caller caller) {
    return send(caller).join();
  }
}
