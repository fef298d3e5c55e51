// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.InRun;
import io.bowline.kafka.ScriptedProducer;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.kafka.engine.connect.LoginRefusalDetector;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.ReceiptFuture;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which producer a message gets. */
final class KafkaSenderRouterTest {
  private static final int LARGE = KafkaClientSettings.LARGE_BATCH_BYTES;
  private static final String USUAL = "the client's default";

  private final TransportConfig config =
      TransportConfig.of(BrokerAddress.parse("kafka://localhost?client.id=shop"));
  private final Map<ScriptedProducer, Map<String, Object>> opened = new LinkedHashMap<>();
  private final KafkaProducerFactory producers =
      new KafkaProducerFactory(
          KafkaClientSettings.of(config),
          "",
          settings -> {
            ScriptedProducer producer = new ScriptedProducer();
            opened.put(producer, settings);
            return producer;
          });
  private final Supplier<Producer<byte[], byte[]>> large = producers.largeBatchProducerSupplier();
  private final AtomicLong now = new AtomicLong();
  private final KafkaSenderRouter senders =
      new KafkaSenderRouter(
          _ -> createPair(large),
          _ -> createPair(producers.largeBatchProducerSupplier()),
          new PipelinedRelaySenders(
              (number, largeBatches) ->
                  new KafkaSender(
                      producers.pipelinedRelayProducerSupplier(number, largeBatches),
                      config,
                      LoginRefusalDetector.NONE,
                      _ -> {},
                      null,
                      System::nanoTime),
              topic -> !topic.equals("limited")),
          BrokerEvents.NONE);

  private SendersByBatchSize createPair(Supplier<Producer<byte[], byte[]>> ofLarge) {
    return new SendersByBatchSize(
        new KafkaSender(
            producers::openWithDefaultBatches,
            config,
            LoginRefusalDetector.NONE,
            _ -> {},
            null,
            System::nanoTime),
        new KafkaSender(ofLarge, config, LoginRefusalDetector.NONE, _ -> {}, null, now::get),
        topic -> !topic.equals("limited"));
  }

  @AfterEach
  void close() {
    senders.close();
  }

  private Object batchSize(String topic, int lane) {
    Outgoing message = new Outgoing("m", topic, lane, "k", Map.of(), new byte[1]);
    var _ = senders.senderFor(message).send(message);
    return confirmedBy().getOrDefault("batch.size", USUAL);
  }

  /** Confirms the message in flight, and returns the settings of its producer. */
  private Map<String, Object> confirmedBy() {
    return opened.entrySet().stream()
        .filter(one -> one.getKey().completeNext())
        .findAny()
        .orElseThrow()
        .getValue();
  }

  @Test
  void onlyLanesThatFitTheBufferAndTheirTopicGetThem() {
    senders.preloadPartitions("wide", 500);
    senders.preloadPartitions("limited", 1);
    senders.preloadPartitions("orders", LargeBatchProducerFactory.MAX_LANES_PER_SENDER);
    senders.preloadPartitions("late", 1);
    assertEquals(
        List.of(USUAL, USUAL, LARGE, USUAL),
        Stream.of("wide", "limited", "orders", "late").map(topic -> batchSize(topic, 0)).toList());
    assertEquals(
        List.of("shop", "shop-2"),
        opened.values().stream().map(one -> one.get("client.id")).toList());
  }

  @Test
  void aRelayLoadsPartitionsThatAnotherHasOnlyBegunToLoad() {
    Thread.currentThread().interrupt(); // stops the first relay after its choice of a sender
    senders.preloadForRelays("orders", 8);
    assertTrue(Thread.interrupted());
    assertEquals(0, opened.size());

    senders.preloadForRelays("orders", 8);

    assertEquals(1, opened.size());
  }

  /** The send of a relay. */
  private static final class Relayed implements SendCallback {
    final ReceiptFuture result = new ReceiptFuture();
    volatile boolean withdrawn;
    private final boolean inRun;

    Relayed(boolean inRun) {
      this.inRun = inRun;
    }

    @Override
    public void confirmed(Receipt receipt) {
      result.confirmed(receipt);
    }

    @Override
    public void failed(TransportException failure) {
      result.failed(failure);
    }

    @Override
    public boolean isInRun() {
      return inRun;
    }

    @Override
    public boolean isWithdrawable() {
      return true;
    }

    @Override
    public boolean isWithdrawn() {
      return withdrawn;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWithdrawalClosesOnlyTheProducerThatHasTheWithdrawnMessage(boolean inRun) {
    Outgoing message = new Outgoing("m", "orders", 0, "k", Map.of(), new byte[1]);
    ReceiptFuture own = new ReceiptFuture();
    Relayed ofOtherRelay = new Relayed(!inRun);
    Relayed relayed = new Relayed(inRun);
    Stream.of(own, ofOtherRelay, relayed).forEach(send -> senders.handOver(message, send));

    relayed.withdrawn = true;
    senders.dropWithdrawnSends();
    SenderFixture.await(relayed.result::isCompletedExceptionally);
    assertEquals(
        List.of(false, false, true),
        opened.keySet().stream().map(ScriptedProducer::closed).toList());
    confirmedBy();
    confirmedBy();
    assertEquals("m", own.join().messageId());
    assertEquals("m", ofOtherRelay.result.join().messageId());
  }

  @Test
  void aLaneNeverChangesItsProducer() {
    assertEquals(USUAL, batchSize("early", 0));
    senders.preloadPartitions("early", 8);
    assertEquals(USUAL, batchSize("early", 0));

    senders.preloadPartitions("orders", 8);
    senders.preloadPartitions("orders", 512);
    assertEquals(LARGE, batchSize("orders", 7));
    assertEquals(USUAL, batchSize("orders", 8));
  }

  @Test
  void theSuccessorOfAProducerWhoseBatchesWereTooLargeHasSmallOnes() {
    ((ScriptedProducer) large.get()).splits = 1;
    senders.preloadPartitions("orders", 8);
    assertEquals(USUAL, batchSize("orders", 0));
  }

  @Test
  void largeBatchesAreGivenUpOnlyIfTheirRequestsTimeOut() {
    senders.preloadPartitions("orders", 8);
    ScriptedProducer first = opened.keySet().iterator().next();
    Outgoing message = new Outgoing("m", "orders", 0, "k", Map.of(), new byte[1]);
    KafkaSender sender = senders.senderFor(message);
    var _ = sender.send(message);
    now.addAndGet(config.confirmTimeout().toNanos());
    first.retries = 3; // as for a partition with too few replicas
    sender.checkDeadlines();
    assertFalse(sender.send(message).isDone());

    first.closes = 3;
    SenderFixture.await(first::closed);
    SenderFixture.await(() -> !sender.send(message).isDone());
    assertEquals(
        List.of(LARGE, USUAL),
        opened.values().stream().map(one -> one.getOrDefault("batch.size", USUAL)).toList());
  }

  @Test
  void runsHaveAProducerForEachBrokerWithOneRequestInFlight() {
    for (String topic : List.of("orders", "payments", "limited")) {
      senders.preloadPartitions(topic, 2);
      senders.preparePipelinedSends(topic, 0);
    }
    senders.preparePipelinedSends("orders", 1);

    assertEquals(
        List.of("shop-outbox-1", 1, KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES),
        ofRun("orders", 0));
    assertEquals(ofRun("orders", 0), ofRun("payments", 0));
    assertEquals(List.of("shop-outbox-2", 1, USUAL), ofRun("limited", 0));
    assertEquals(
        List.of("shop-outbox-3", 1, KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES),
        ofRun("orders", 1));
    assertEquals(List.of("shop-outbox-4", 1, USUAL), ofRun("unprepared", 0));
    senders.close();
    assertTrue(opened.keySet().stream().allMatch(ScriptedProducer::closed));
  }

  @Test
  void largeBatchesGoToTheLanesOfABrokerThatHaveARunNow() {
    for (int i = 0; i < 40; i++) {
      senders.preloadPartitions("topic" + i, 2);
      senders.preparePipelinedSends("topic" + i, 0);
      assertEquals(
          KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES,
          ofRun("topic" + i, 0).get(2),
          "topic" + i);
    }

    for (int i = 0; i < 40; i++) {
      handOverInRun("topic" + i, 0);
    }
    List<Object> sizes = new ArrayList<>();
    for (int i = 0; i < 32; i++) {
      sizes.add(confirmedBy().get("batch.size"));
    }
    assertEquals(Collections.nCopies(32, KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES), sizes);

    handOverInRun("topic39", 0); // its run continues, although there is room now
    ScriptedProducer small = producer("shop-outbox-2");
    for (int i = 0; i < 9; i++) {
      SenderFixture.await(small::completeNext);
    }
    assertEquals(KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES, ofRun("topic39", 0).get(2));
  }

  private ScriptedProducer producer(String clientId) {
    return opened.entrySet().stream()
        .filter(one -> clientId.equals(one.getValue().get("client.id")))
        .findAny()
        .orElseThrow()
        .getKey();
  }

  /** The client may still have that message, which a run on another producer could pass. */
  @Test
  void aLaneKeepsItsPlaceAfterAFailedMessage() {
    for (int i = 0; i <= LargeBatchProducerFactory.MAX_LANES_PER_SENDER; i++) {
      senders.preloadPartitions("topic" + i, 2);
      senders.preparePipelinedSends("topic" + i, 0);
    }
    handOverInRun("topic0", 0);
    ScriptedProducer first = producer("shop-outbox-1");
    SenderFixture.await(() -> first.errorNext(new NotEnoughReplicasException("on purpose")));

    for (int i = 1; i <= LargeBatchProducerFactory.MAX_LANES_PER_SENDER; i++) {
      handOverInRun("topic" + i, 0);
    }
    SenderFixture.await(producer("shop-outbox-2")::completeNext);
  }

  @Test
  void halfOfTheBufferForLargeBatchesIsLeftToLanesThatHaveNothingInIt() {
    senders.preloadPartitions("orders", 2);
    assertEquals(LARGE, batchSize("orders", 0));
    ScriptedProducer producer = opened.keySet().iterator().next();
    producer.roomInBuffer = 490;
    for (int lane = 0; lane < 2; lane++) {
      byte[] body = new byte[4_000];
      body[0] = (byte) ('a' + lane);
      Outgoing message = new Outgoing("m", "orders", lane, "k", Map.of(), body);
      for (int i = 0; i < 100; i++) {
        var _ = senders.senderFor(message).send(message);
      }
    }
    assertEquals("a".repeat(7) + "b", producer.sent().substring(1));

    producer.roomInBuffer = 1_000;
    SenderFixture.await(() -> {
      while (producer.completeNext()) {}
      return producer.sent().length() == 201;
    });
  }

  private void handOverInRun(String topic, int lane) {
    senders.handOver(new Outgoing("m", topic, lane, "k", Map.of(), new byte[1]), new InRun());
  }

  private List<Object> ofRun(String topic, int lane) {
    handOverInRun(topic, lane);
    Map<String, Object> settings = confirmedBy();
    return Stream.of("client.id", "max.in.flight.requests.per.connection", "batch.size")
        .map(name -> settings.getOrDefault(name, USUAL))
        .toList();
  }
}
