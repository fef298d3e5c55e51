// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.LoggedLines;
import io.bowline.message.Message;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class FailedSendLogTest {
  @AutoClose private final LoggedLines log = new LoggedLines("io.bowline.warnings.failed-send");
  private final String topic = "topic-" + UUID.randomUUID();
  private final Message message = Message.to(topic).text("hunter2");
  private final ScriptedTransport broker = new ScriptedTransport().topic(topic, 1);
  private final ProducerBuilder builder = new ProducerBuilder(broker.connected(), "shop");

  private void sendAndAnswer(ReliableProducer producer, Consumer<Sent> answer)
      throws InterruptedException {
    try (producer) {
      var _ = producer.send(message);
      answer.accept(broker.nextSend());
    }
  }

  @Test
  void aFailureIsLoggedAlthoughItsFutureIsDropped() throws InterruptedException {
    sendAndAnswer(builder.open(), sent -> sent.fail(Verdict.REFUSED));
    assertEquals(1, log.with(topic + " ended REJECTED").size());
    assertEquals(List.of(), log.with("hunter2"));
  }

  @Test
  void usersTextIsEscapedAndCutInTheFailureToo() {
    String forged = "\nERROR forged" + "x".repeat(5_000);
    try (ReliableProducer producer = builder.open()) {
      var _ = producer.send(Message.to(topic + forged).key(forged).id("a" + forged));
    }
    String logged = log.with(topic).getFirst();
    assertTrue(logged.contains("with key \\x0aERROR forged"), logged);
    assertFalse(logged.contains("\nERROR"), logged);
    assertFalse(logged.contains("x".repeat(2_000)), logged);
  }

  @Test
  void neitherAConfirmNorTheFailureOfACopyIsLogged() throws InterruptedException {
    sendAndAnswer(builder.open(), Sent::confirm);
    sendAndAnswer(
        ProducerInternals.of(builder).openWithoutFailureLog(), sent -> sent.fail(Verdict.REFUSED));
    assertEquals(List.of(), log.with(topic));
  }

  @Test
  void aBurstOfFailuresGivesAFewLinesWithItsCount() {
    ReliableProducer closed = builder.open();
    closed.close();
    for (int i = 0; i < 100_000; i++) {
      var _ = closed.send(message);
    }
    assertEquals(1, log.with(topic + " was not confirmed (100000 so far)").size());
    assertTrue(log.with(topic).size() < 20);
  }

  @Test
  void failuresOnManyTopicsAreThrottledToo() {
    ReliableProducer closed = builder.open();
    closed.close();
    for (int i = 0; i < 1500; i++) {
      var _ = closed.send(Message.to(topic + "-" + i % 300));
    }
    assertTrue(log.with(topic).size() < 600);
  }
}
