// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.transport.TransportException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether a topic's size limit allows large producer batches. The limits are cached, because
 * a lane keeps its batch size, and the first backlog of an outbox often begins while Kafka is
 * unreachable. The methods wait for the broker. Thread-safe.
 *
 * <p>Batches of 128 KiB need a readable {@code max.message.bytes} of at least 256 KiB, and those of
 * an outbox relay need 768 KiB. The user must have set neither {@code batch.size} nor {@code
 * buffer.memory}. The sender also limits large batches to 32 partitions.
 */
public final class LargeBatchCheck {
  private static final Logger LOG = LoggerFactory.getLogger(LargeBatchCheck.class);

  private final KafkaClientSettings settings;
  private final Function<String, Optional<Long>> maxMessageBytesLookup;
  private final Map<String, Long> maxMessageBytesByTopic = new ConcurrentHashMap<>();

  /**
   * Sends no request: a topic's limit is looked up when it is needed.
   *
   * @param maxMessageBytesLookup the {@code max.message.bytes} of a topic; empty without the
   *     permission to ask
   */
  public LargeBatchCheck(
      KafkaClientSettings settings, Function<String, Optional<Long>> maxMessageBytesLookup) {
    this.settings = settings;
    this.maxMessageBytesLookup = maxMessageBytesLookup;
  }

  /** Whether a topic accepts the large batches of ordinary sends. */
  public boolean acceptsLargeBatches(String topic) {
    int bytes = KafkaClientSettings.LARGE_BATCH_BYTES;
    return settings.allowsBatchesOf(bytes)
        && lookUpMaxMessageBytes(topic).orElse(0L) >= withMargin(bytes);
  }

  /**
   * Whether a topic's size limit allows one batch to hold all messages of one key that an outbox
   * relay sends back to back. The relay's rate depends on that.
   */
  public boolean acceptsPipelinedRelayBatches(String topic) {
    if (!settings.allowsBatchesOf(KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES)) {
      return false;
    }
    long needed = withMargin(KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES);
    Optional<Long> limit = lookUpMaxMessageBytes(topic);
    if (limit.orElse(0L) >= needed) {
      return true;
    }
    LOG.info(
        "An outbox backlog for topic {} moves only 16 KiB per partition and round trip, since its"
            + " max.message.bytes {}. For more, set batch.size in the address, or {} and restart",
        topic,
        limit.map(bytes -> "is " + bytes).orElse("could not be read"),
        limit.isPresent()
            ? "raise that limit to " + needed
            : "grant DESCRIBE_CONFIGS on the topic");
    return false;
  }

  /** Adds a safety margin, since the client only estimates the size of a compressed batch. */
  private static long withMargin(int bytes) {
    return 2L * bytes;
  }

  private Optional<Long> lookUpMaxMessageBytes(String topic) {
    try {
      maxMessageBytesLookup
          .apply(topic)
          .ifPresent(bytes -> maxMessageBytesByTopic.put(topic, bytes));
    } catch (TransportException | NumberFormatException unknown) {
      LOG.debug("The max.message.bytes of topic {} cannot be read now", topic, unknown);
    }
    return Optional.ofNullable(maxMessageBytesByTopic.get(topic));
  }
}
