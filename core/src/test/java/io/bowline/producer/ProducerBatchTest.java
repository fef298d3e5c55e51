// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Several messages at once, and waiting for what is in flight. */
class ProducerBatchTest {
  private static final Message MESSAGE = Message.to("orders").text("0123456789");
  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 4);
  private final MeterRegistry registry = new SimpleMeterRegistry();

  /** A topic is looked up as long as it takes; for room it waits by real time. */
  private final ReliableProducer producer =
      new ProducerBuilder(
              broker
                  .connected()
                  .machine(new ManualMachine())
                  .telemetry(Telemetry.NONE.meters(registry)),
              "shop")
          .maxBlock(Duration.ofMillis(50))
          .window(3, 1_000)
          .open();

  @AfterEach
  void close() {
    producer.close(Duration.ZERO);
  }

  private static List<Message> messages(int count) {
    return IntStream.range(0, count).mapToObj(i -> MESSAGE.key("k" + i).id("id-" + i)).toList();
  }

  private static List<Outcome> outcomes(BatchResult result) {
    return result.results().stream().map(SendResult::outcome).toList();
  }

  @Test
  void eachMessageHasItsOwnOutcomeInTheOrderOfTheList() throws InterruptedException {
    var batch = producer.sendAll(messages(3));
    List<Sent> sent = List.of(broker.nextSend(), broker.nextSend(), broker.nextSend());
    sent.get(2).confirm();
    sent.get(1).fail(Verdict.REFUSED);
    assertFalse(batch.isDone());
    sent.get(0).confirm();
    BatchResult result = batch.join();
    assertEquals(List.of(Outcome.CONFIRMED, Outcome.REJECTED, Outcome.CONFIRMED), outcomes(result));
    assertEquals(
        List.of("id-0", "id-1", "id-2"),
        result.results().stream().map(SendResult::messageId).toList());
    assertFalse(result.allConfirmed());
    assertEquals(List.of(result.results().get(1)), result.unconfirmed());
    assertEquals("id-1", result.unconfirmed().getFirst().failure().orElseThrow().messageId());
    assertEquals("id-0", result.results().get(0).receipt().orElseThrow().messageId());
  }

  @Test
  void onceThereIsNoRoomTheRestIsRejectedUnsent() throws InterruptedException {
    List<Message> messages =
        List.of(MESSAGE.key("a"), MESSAGE.key("b").body(new byte[995]), MESSAGE.key("b").text(""));
    var batch = producer.sendAll(messages);
    broker.nextSend().confirm();
    assertEquals(
        List.of(Outcome.CONFIRMED, Outcome.REJECTED, Outcome.REJECTED), outcomes(batch.join()));
    assertEquals(0, broker.sendsWaiting());
  }

  @Test
  void theWaitForRoomIsOneForTheWholeBatch() {
    var batch = producer.sendAll(messages(50));
    assertEquals(1, registry.get("bowline.producer.window.wait").timer().count());
    assertFalse(batch.isDone());
    producer.close(Duration.ZERO);
    Map<Outcome, Long> counts =
        outcomes(batch.join()).stream()
            .collect(Collectors.groupingBy(outcome -> outcome, Collectors.counting()));
    assertEquals(Map.of(Outcome.UNKNOWN, 3L, Outcome.REJECTED, 47L), counts);
  }

  @Test
  void nothingIsSentIfOneMessageIsNull() {
    assertThrows(NullPointerException.class, () -> producer.sendAll(withNull()));
    assertEquals(0, broker.sendsWaiting());
    assertTrue(producer.sendAll(List.of()).join().allConfirmed());
  }

  @SuppressWarnings("NullAway") // what a caller without a checker may do
  private static List<Message> withNull() {
    return Arrays.asList(MESSAGE, null);
  }

  @Test
  void aFlushWaitsForWhatIsUnderWayAndNamesTheRest() throws InterruptedException {
    assertEquals(List.of(), producer.flush(Await.limit()));
    var one = producer.send(MESSAGE.id("one"));
    var two = producer.send(MESSAGE.id("two"));
    Sent first = broker.nextSend();
    Sent second = broker.nextSend();
    first.confirm();
    assertNotNull(one.join());
    assertEquals(List.of("two"), producer.flush(Duration.ofMillis(20)));
    var flushed = CompletableFuture.supplyAsync(() -> producer.flush(Await.limit()));
    second.fail(Verdict.REFUSED);
    assertEquals(List.of(), flushed.join());
    assertThrows(CompletionException.class, two::join);
  }

  @Test
  void theClosingReportNamesWhatHadNoOutcomeWhenItBegan() throws InterruptedException {
    var stored = producer.send(MESSAGE.id("stored").key("a"));
    var waiting = producer.send(MESSAGE.id("waiting").key("b"));
    var behind = producer.send(MESSAGE.id("behind").key("b"));
    Sent first = broker.nextSend();
    Thread[] closing = new Thread[1];
    var closed =
        CompletableFuture.supplyAsync(() -> {
          closing[0] = Thread.currentThread();
          return producer.close(Await.limit());
        });
    Await.until(
        "it waits",
        () -> closing[0] != null && closing[0].getState() == Thread.State.TIMED_WAITING);
    first.confirm();
    assertNotNull(stored.join());
    producer.close(Duration.ZERO); // gives the others up, for which the first one waits
    SendReport report = closed.join();
    Map<String, Outcome> byId =
        report.closing().stream()
            .collect(Collectors.toMap(SendResult::messageId, SendResult::outcome));
    assertEquals(
        Map.of("stored", Outcome.CONFIRMED, "waiting", Outcome.UNKNOWN, "behind", Outcome.REJECTED),
        byId);
    assertEquals(
        List.of(1L, 1L, 1L), List.of(report.confirmed(), report.rejected(), report.unknown()));
    assertTrue(waiting.isDone() && behind.isDone());
  }
}
