// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.kafka.ScriptedProducer;
import io.bowline.kafka.engine.connect.LoginWatch;
import io.bowline.kafka.engine.connect.SafeSettings;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which lanes get large batches. */
final class KafkaSendersTest {
  private static final int LARGE = SafeSettings.LARGE_BATCH_BYTES;
  private static final String USUAL = "the client's default";

  private final TransportConfig config =
      TransportConfig.of(BrokerAddress.parse("kafka://localhost?client.id=shop"));
  private final Map<ScriptedProducer, Map<String, Object>> opened = new LinkedHashMap<>();
  private final ProducerOpener producers =
      new ProducerOpener(
          SafeSettings.of(config),
          settings -> {
            ScriptedProducer producer = new ScriptedProducer();
            opened.put(producer, settings);
            return producer;
          });
  private final KafkaSenders senders =
      new KafkaSenders(
          events ->
              new KafkaSender(
                  producers::usual, config, LoginWatch.NONE, topic -> {}, null, System::nanoTime),
          events ->
              new KafkaSender(
                  producers::large, config, LoginWatch.NONE, topic -> {}, null, System::nanoTime),
          topic -> !topic.equals("limited"),
          BrokerEvents.NONE);

  @AfterEach
  void close() {
    senders.close();
  }

  private Object batchSize(String topic, int lane) {
    Outgoing message = new Outgoing("m", topic, lane, "k", Map.of(), new byte[1]);
    var unused = senders.of(message).send(message);
    return opened.entrySet().stream()
        .filter(one -> one.getKey().completeNext())
        .findAny()
        .orElseThrow()
        .getValue()
        .getOrDefault("batch.size", USUAL);
  }

  @Test
  void onlyLanesThatFitTheBufferAndTheirTopicGetThem() {
    senders.warm("wide", 500);
    senders.warm("limited", 1);
    senders.warm("orders", KafkaSenders.MOST_LARGE_LANES);
    senders.warm("late", 1);
    assertEquals(
        List.of(USUAL, USUAL, LARGE, USUAL),
        Stream.of("wide", "limited", "orders", "late").map(topic -> batchSize(topic, 0)).toList());
    assertEquals(
        List.of("shop", "shop-2"),
        opened.values().stream().map(one -> one.get("client.id")).toList());
  }

  @Test
  void aLaneNeverChangesItsProducer() {
    assertEquals(USUAL, batchSize("early", 0));
    senders.warm("early", 8);
    assertEquals(USUAL, batchSize("early", 0));

    senders.warm("orders", 8);
    senders.warm("orders", 512);
    assertEquals(LARGE, batchSize("orders", 7));
    assertEquals(USUAL, batchSize("orders", 8));
  }

  @Test
  void theSuccessorOfAProducerWhoseBatchesWereTooLargeHasSmallOnes() {
    ((ScriptedProducer) producers.large()).splits = 1;
    senders.warm("orders", 8);
    assertEquals(USUAL, batchSize("orders", 0));
  }
}
