// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static io.bowline.producer.SlowLinkFixture.assertWithin;
import static io.bowline.producer.SlowLinkFixture.confirmed;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.transport.Await;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** A topic or lane that gets no confirms delays no other. */
class ProducerIsolationTest {
  private final SlowLinkFixture fixture = new SlowLinkFixture();

  private void passesAtOnce(List<CompletableFuture<Receipt>> sends) {
    assertWithin(ofMillis(100), fixture.finish(sends));
    assertEquals(sends.size(), confirmed(sends));
  }

  @Test
  void anOfflineTopicDelaysNoOther() {
    fixture.silent = message -> message.topic().equals("audit");
    var offline = fixture.send("audit", 10_001, 100);
    for (int i = 0; i < 8; i++) {
      passesAtOnce(fixture.send("orders", 300, 100));
      fixture.machine.pass(ofSeconds(10));
    }
    String said = String.valueOf(failureOf(offline.get(10_000)).getMessage());
    assertTrue(said.contains("topic audit") && said.contains("window of 10000 messages"), said);
    assertTrue(said.contains("reserved for other topics and lanes; lane "), said);
  }

  @Test
  void largeMessagesForAnOfflineTopicDelayNoOther() {
    fixture.silent = message -> message.topic().equals("audit");
    fixture.send("audit", 100, 1 << 19);
    passesAtOnce(fixture.send("one", 300, 100));
  }

  @Test
  void deadLanesDelayNoOtherOfTheirTopic() {
    fixture.finish(fixture.send("orders", 9_000, 100)); // so that they die with high limits
    fixture.silent = message -> message.lane() < 5;
    List<String> dead = SlowLinkFixture.keys(10_001, lane -> lane < 5);
    List<String> healthy = SlowLinkFixture.keys(300, lane -> lane >= 5);
    fixture.send(dead.size(), i -> Message.to("orders").key(dead.get(i)));
    for (int i = 0; i < 8; i++) {
      passesAtOnce(fixture.send(healthy.size(), k -> Message.to("orders").key(healthy.get(k))));
      fixture.machine.pass(ofSeconds(10));
    }
  }

  @Test
  void oneTopicCanUseNearlyAllOfTheWindow() {
    var sends = fixture.send("orders", 9_375, 100);
    fixture.finish(sends);
    assertEquals(9_375, confirmed(sends));
  }

  @Test
  void aBatchContinuesForLanesThatHaveRoom() {
    fixture.silent = message -> message.topic().equals("one");
    fixture.builder.window(100, 1_000);
    Message offline = Message.to("one").key("k");
    List<Message> batch =
        List.of(
            offline.body(new byte[800]),
            offline.body(new byte[150]),
            offline,
            Message.to("orders").key("k"));
    var result = fixture.producer().sendAll(batch);
    assertEquals(2, fixture.gauge("inflight.messages"), "the third would leave a hole in its key");
    fixture.machine.pass(ProducerBuilder.DEFAULT_DEADLINE);
    assertEquals(
        List.of(Outcome.UNKNOWN, Outcome.REJECTED, Outcome.REJECTED, Outcome.CONFIRMED),
        result.join().results().stream().map(SendResult::outcome).toList());
  }

  @Test
  void lookupsThatHangHoldNeitherTheWindowNorAnotherLookup() throws InterruptedException {
    int offline = 10;
    ScriptedTransport broker = new ScriptedTransport();
    CompletableFuture<Integer> answer = new CompletableFuture<>();
    CountDownLatch asked = new CountDownLatch(offline);
    broker.lookup(topic -> {
      asked.countDown();
      return topic.equals("orders") ? 1 : answer.join();
    });
    ReliableProducer producer =
        new ProducerBuilder(broker.connected(), "shop")
            .window(2, 100)
            .maxBlock(Await.limit())
            .open();
    try {
      for (int i = 0; i < offline; i++) {
        Message message = Message.to("offline-" + i);
        new Thread(() -> failureOf(producer.send(message))).start();
      }
      Await.until("all are looked up", () -> asked.getCount() == 0);
      var send = producer.send(Message.to("orders"));
      broker.nextSend().confirm();
      assertEquals("orders", send.join().topic());
    } finally {
      producer.close(Duration.ZERO);
      answer.complete(1);
    }
  }
}
