// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

/** Threads that process one item after another, like the handlers of a consumer. */
public final class BenchmarkWorkerPool implements AutoCloseable {
  private final int threadCount;
  private final ExecutorService threads;
  private final AtomicLong lastItemNumber = new AtomicLong();

  /** Creates a pool with the given number of threads. */
  public BenchmarkWorkerPool(int threadCount) {
    this.threadCount = threadCount;
    this.threads = Executors.newFixedThreadPool(threadCount);
  }

  /**
   * Returns a measurement that opens the operation and repeats it on all threads for the given
   * time.
   */
  public BenchmarkScenario.Measurer measurementOf(MeasuredOperation.Opener opener) {
    return time -> {
      try (MeasuredOperation operation = opener.open()) {
        return measure(operation, time);
      }
    };
  }

  private MeasurementResult measure(MeasuredOperation operation, Duration time) throws Exception {
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long end = System.nanoTime() + time.toNanos();
    Callable<Long> work =
        () -> {
          long done = 0;
          while (System.nanoTime() - end < 0) {
            operation.processItem(lastItemNumber.incrementAndGet());
            done += operation.messagesPerItem();
          }
          return done;
        };
    List<Future<Long>> works = new ArrayList<>();
    for (int i = 0; i < threadCount; i++) {
      works.add(threads.submit(work));
    }
    long done = 0;
    for (Future<Long> each : works) {
      done += each.get();
    }
    return new MeasurementResult(done, meter.read());
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
