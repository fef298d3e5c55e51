// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.SafeSettings;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;

/** Opens the producers of the {@link KafkaSenders}. Thread-safe. */
public final class ProducerOpener {
  private final SafeSettings settings;
  private final Function<Map<String, Object>, Producer<byte[], byte[]>> clients;
  private final String suffix;
  private @Nullable Boolean firstWasLarge;

  /**
   * @param suffix is appended to the client id of the producers of a {@link SenderPair}
   */
  public ProducerOpener(
      SafeSettings settings,
      String suffix,
      Function<Map<String, Object>, Producer<byte[], byte[]>> clients) {
    this.settings = settings;
    this.suffix = suffix;
    this.clients = clients;
  }

  public Producer<byte[], byte[]> usual() {
    return clients.apply(named(false));
  }

  /** Opens the producers of the sender with large batches. */
  public Supplier<Producer<byte[], byte[]>> large() {
    return new LargeBatches(SafeSettings.LARGE_BATCH_BYTES, () -> named(true), clients);
  }

  /** Opens the producers of one of the {@link RunSenders}. */
  public Supplier<Producer<byte[], byte[]>> runs(int number, boolean largeBatches) {
    return largeBatches
        ? new LargeBatches(SafeSettings.RUN_BATCH_BYTES, () -> settings.runs(number), clients)
        : () -> clients.apply(settings.runs(number));
  }

  /**
   * Gives each producer of a pair its own client id, since two clients with one id would collide in
   * JMX.
   */
  private synchronized Map<String, Object> named(boolean large) {
    Map<String, Object> chosen = settings.producer();
    chosen.computeIfPresent("client.id", (name, id) -> id + suffix);
    if (firstWasLarge == null) {
      firstWasLarge = large;
    } else if (firstWasLarge != large) {
      chosen.computeIfPresent("client.id", (name, id) -> id + "-2");
    }
    return chosen;
  }
}
