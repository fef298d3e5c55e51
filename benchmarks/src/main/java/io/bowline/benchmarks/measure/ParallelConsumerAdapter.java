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
public final class ParallelConsumerAdapter implements Closeable {
  private static final String ENTRY_CLASS_NAME = "io.bowline.benchmarks.parallel.ParallelReading";

  /**
   * The module stays loaded for all measurements, so that warm-ups compile its code as they do that
   * of the others.
   */
  private static @Nullable IsolatedModuleLoader sharedModule;

  private final AutoCloseable processor;

  /** Starts reading; the handler gets the bodies. */
  public ParallelConsumerAdapter(
      String hosts, String topic, String group, int concurrency, Consumer<byte[]> handler)
      throws Exception {
    IsolatedModuleLoader module = loadModuleOnce();
    Map<String, String> settings = Map.of("hosts", hosts, "topic", topic, "group", group);
    processor =
        (AutoCloseable)
            module.callWithContextClassLoader(() ->
                module
                    .load(ENTRY_CLASS_NAME)
                    .getMethod("open", Map.class, int.class, Consumer.class)
                    .invoke(null, settings, concurrency, handler));
  }

  private static synchronized IsolatedModuleLoader loadModuleOnce() throws IOException {
    if (sharedModule == null) {
      sharedModule = new IsolatedModuleLoader("parallel-consumer");
    }
    return sharedModule;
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
