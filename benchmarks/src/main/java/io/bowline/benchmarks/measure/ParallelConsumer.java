// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Confluent's Parallel Consumer, in the order of keys. It works with an older Kafka client than
 * ours, so it has a class loader of its own, in the same process.
 */
public final class ParallelConsumer implements Closeable {
  private static final String ENTRY = "io.bowline.benchmarks.parallel.ParallelReading";

  /** Kept for all turns, so that warm-ups compile its code as they do that of the others. */
  private static @Nullable ModuleApart shared;

  private final AutoCloseable processor;

  /** Starts reading; the handler gets the bodies. */
  public ParallelConsumer(
      String hosts, String topic, String group, int concurrency, Consumer<byte[]> handler)
      throws Exception {
    ModuleApart module = module();
    Map<String, String> settings = Map.of("hosts", hosts, "topic", topic, "group", group);
    processor =
        (AutoCloseable)
            module.within(
                () ->
                    module
                        .load(ENTRY)
                        .getMethod("open", Map.class, int.class, Consumer.class)
                        .invoke(null, settings, concurrency, handler));
  }

  private static synchronized ModuleApart module() throws IOException {
    if (shared == null) {
      shared = new ModuleApart("parallel-consumer");
    }
    return shared;
  }

  @Override
  public void close() throws IOException {
    try {
      processor.close();
    } catch (IOException failure) {
      throw failure;
    } catch (Exception failure) {
      throw new IOException("The Parallel Consumer did not close", failure);
    }
  }
}
