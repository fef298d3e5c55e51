// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.engine.StampCodec;
import io.bowline.telemetry.Observed;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Batches that do not pass in one step, and what happens beside them. */
class ProducerLargeBatchTest {
  private static final Message ORDER = Message.to("orders").key("hot");

  private final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", 4).topic("audit", 3).pipelines();
  private final List<Outgoing> stored = Collections.synchronizedList(new ArrayList<>());
  private final ExecutorService client = Executors.newSingleThreadExecutor();
  private final ExecutorService callers = Executors.newCachedThreadPool();
  private final List<ReliableProducer> opened = new ArrayList<>();

  private ProducerBuilder builder() {
    return new ProducerBuilder(broker.connected(), "shop").maxBlock(Await.limit());
  }

  private ReliableProducer open(ProducerBuilder builder) {
    ReliableProducer producer = builder.open();
    opened.add(producer);
    return producer;
  }

  @AfterEach
  void close() {
    opened.forEach(producer -> producer.close(Duration.ZERO));
    client.shutdown();
    callers.shutdown();
  }

  /** The broker stores messages in order, and refuses those above 1,000 bytes. */
  private void answerAll() {
    broker.sending(sent -> CompletableFuture.supplyAsync(() -> store(sent.message()), client));
  }

  private Receipt store(Outgoing message) {
    if (message.body().length > 1_000) {
      throw TransportException.ofMessage("too large", null);
    }
    stored.add(message);
    return ScriptedTransport.receipt(message);
  }

  private static List<Message> messages(int count, IntFunction<Message> message) {
    return IntStream.range(0, count).mapToObj(message).toList();
  }

  private static List<Outcome> outcomes(CompletableFuture<BatchResult> batch) {
    return batch.join().results().stream().map(SendResult::outcome).toList();
  }

  @ParameterizedTest
  @EnumSource
  void aBatchLargerThanTheWindowKeepsTheOrderOfItsKeysPastARefusedMessage(Order order) {
    answerAll();
    List<Message> all =
        messages(
            5_000,
            i ->
                Message.to(i % 3 == 0 ? "audit" : "orders")
                    .key(i % 2 == 0 ? "hot" : "k" + i % 101)
                    .id("id-" + i)
                    .body(new byte[i == 2_500 ? 100_000 : 10]));
    BatchResult result = open(builder().window(1_500, 50_000).order(order)).sendAll(all).join();
    assertEquals(
        all.stream().map(message -> message.id().orElseThrow()).toList(),
        result.results().stream().map(SendResult::messageId).toList());
    assertEquals(List.of(result.results().get(2_500)), result.unconfirmed());
    Map<String, List<String>> expected =
        all.stream()
            .filter(message -> message.body().length == 10)
            .collect(
                Collectors.groupingBy(
                    message -> message.topic() + message.key().orElseThrow(),
                    Collectors.mapping(
                        message -> message.id().orElseThrow(), Collectors.toList())));
    assertEquals(
        expected,
        stored.stream()
            .collect(
                Collectors.groupingBy(
                    message -> message.topic() + message.key(),
                    Collectors.mapping(Outgoing::messageId, Collectors.toList()))));
  }

  @Test
  void batchesAndSingleSendsOfOneKeyAreNumberedInTheOrderOfStoring() {
    answerAll();
    ReliableProducer producer = open(builder().window(200, 50_000).order(Order.PIPELINED));
    List<Message> single = messages(2_000, i -> ORDER.id("single-" + i));
    List<Message> batched = messages(2_000, i -> ORDER.id("batched-" + i));
    var singles =
        CompletableFuture.runAsync(
            () ->
                single.forEach(one -> {
                  var _ = producer.send(one);
                }),
            callers);
    for (int from = 0; from < batched.size(); from += 250) {
      var _ = producer.sendAll(batched.subList(from, from + 250));
    }
    singles.join();
    assertEquals(4_000, producer.close(Await.limit()).confirmed());
    assertEquals(
        LongStream.rangeClosed(1, 4_000).boxed().toList(),
        stored.stream().map(ProducerLargeBatchTest::keyNumber).toList());
    for (String caller : List.of("single-", "batched-")) {
      assertEquals(
          IntStream.range(0, 2_000).mapToObj(i -> caller + i).toList(),
          stored.stream().map(Outgoing::messageId).filter(id -> id.startsWith(caller)).toList());
    }
  }

  private static long keyNumber(Outgoing message) {
    String stamp = Objects.requireNonNull(message.headers().get(StampCodec.HEADER));
    return StampCodec.read(stamp).orElseThrow().keyNumber().orElseThrow().sequence();
  }

  @Test
  void earlierMessagesAreSentWhileALaterTopicIsLookedUp() throws InterruptedException {
    CompletableFuture<Integer> answer = new CompletableFuture<>();
    broker.lookup(topic -> topic.equals("orders") ? 1 : answer.join());
    ReliableProducer producer = open(builder());
    var batch =
        CompletableFuture.supplyAsync(
            () -> producer.sendAll(List.of(ORDER, Message.to("audit"))).join(), callers);
    broker.nextSend().confirm();
    answer.complete(1);
    broker.nextSend().confirm();
    assertTrue(batch.join().allConfirmed());
  }

  @Test
  void aFailedLookupLeavesNoHoleInAKeyAndStopsNoOtherTopic() {
    answerAll();
    AtomicInteger asked = new AtomicInteger();
    broker.lookup(topic -> {
      if (topic.equals("orders") && asked.incrementAndGet() == 1) {
        throw new TransportException(Verdict.NOT_STORED, "no leader");
      }
      return 1;
    });
    var batch = open(builder()).sendAll(List.of(ORDER, Message.to("audit"), ORDER));
    assertEquals(List.of(Outcome.REJECTED, Outcome.CONFIRMED, Outcome.REJECTED), outcomes(batch));
    String why = batch.join().results().get(2).failure().orElseThrow().toString();
    assertTrue(why.contains("no leader"), why);
  }

  @Test
  void anInterruptRejectsTheMessagesThatWaitForRoom() throws InterruptedException {
    ReliableProducer producer = open(builder().window(1, 1_000));
    CompletableFuture<BatchResult> result = new CompletableFuture<>();
    AtomicBoolean stillInterrupted = new AtomicBoolean();
    Thread caller =
        new Thread(() -> {
          var _ = producer.sendAll(messages(3, _ -> ORDER)).thenAccept(result::complete);
          stillInterrupted.set(Thread.currentThread().isInterrupted());
        });
    caller.start();
    Sent first = broker.nextSend();
    caller.interrupt();
    caller.join();
    first.confirm();
    assertEquals(List.of(Outcome.CONFIRMED, Outcome.REJECTED, Outcome.REJECTED), outcomes(result));
    assertTrue(stillInterrupted.get());
  }

  @Test
  void aFlushWaitsForABatchAlsoIfItsFutureWasCancelled() throws InterruptedException {
    ReliableProducer producer = open(builder());
    producer.sendAll(messages(2, i -> ORDER.id("id-" + i))).cancel(false);
    broker.nextSend().confirm();
    Sent last = broker.nextSend();
    Thread flushing = new Thread(() -> producer.flush(Await.limit()));
    flushing.start();
    Await.until("it waits", () -> flushing.getState() == Thread.State.TIMED_WAITING);
    assertEquals(List.of("id-1"), producer.flush(Duration.ZERO));
    last.confirm();
    Await.until("it returns", () -> !flushing.isAlive());
  }

  @Test
  void aBatchCompletesOnTheCallbackThread() throws InterruptedException {
    var thread =
        open(builder())
            .sendAll(messages(2, _ -> ORDER))
            .thenApply(_ -> Thread.currentThread().getName());
    CompletableFuture<String> name = new CompletableFuture<>(); // a join could run the stage itself
    var _ = thread.thenAccept(name::complete);
    broker.nextSend().confirm();
    broker.nextSend().confirm();
    assertEquals("bowline-callbacks-shop", name.join());
  }

  @Test
  void eachMessageIsObservedUntilItsOwnOutcome() throws InterruptedException {
    Observed observed = new Observed();
    Telemetry telemetry = Telemetry.NONE.observations(observed.registry);
    var batch =
        open(new ProducerBuilder(broker.connected().telemetry(telemetry), "shop")
                .maxBlock(Await.limit()))
            .sendAll(messages(2, _ -> ORDER));
    Sent first = broker.nextSend();
    assertTrue(first.message().headers().containsKey(Observed.HEADER));
    first.confirm();
    Await.until("the first observation ends", () -> observed.ended.size() == 1);
    assertFalse(batch.isDone());
    broker.nextSend().fail(Verdict.REFUSED);
    assertEquals(List.of(Outcome.CONFIRMED, Outcome.REJECTED), outcomes(batch));
    assertEquals(2, observed.ended.size());
  }
}
