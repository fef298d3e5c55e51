// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.machine.LastingWork;
import io.bowline.message.Message;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.lang.Thread.State;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * A client that reports a failure waits, for up to a second, for a hand-over that has begun.
 * Otherwise it might write that message to its next connection, ahead of the failed one.
 */
class FailureReportTest {
  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 1).pipelines();
  private final ProducerBuilder builder =
      new ProducerBuilder(broker.connected(), "shop").order(Order.PIPELINED);

  @Test
  void itWaitsForAHandOverOfAPipelinedKey() throws InterruptedException {
    assertWaits(builder.open(), Message.to("orders").key("k"));
  }

  @Test
  void itWaitsForAHandOverInAnOrderedLane() throws InterruptedException {
    assertWaits(builder.orderPerLane().open(), Message.to("orders"));
  }

  private void assertWaits(ReliableProducer producer, Message message) throws InterruptedException {
    var first = producer.send(message);
    broker.nextSend().confirm();
    first.join();
    var _ = producer.send(message);
    Sent failing = broker.nextSend();
    LastingWork handOver = new LastingWork();
    broker.sending(sent -> {
      handOver.run();
      return sent.answer();
    });
    Thread caller =
        new Thread(() -> {
          var _ = producer.send(message);
        });
    caller.start();
    handOver.awaitBegun();

    long begun = System.nanoTime();
    Thread client = new Thread(() -> failing.fail(Verdict.UNKNOWN));
    client.start();
    Await.until("it waits", () -> client.getState() == State.TIMED_WAITING || !client.isAlive());
    boolean waited = client.isAlive() || System.nanoTime() - begun >= 1_000_000_000;
    handOver.endUninterrupted();
    caller.join();
    producer.close(Duration.ZERO);
    assertTrue(waited);
  }
}
