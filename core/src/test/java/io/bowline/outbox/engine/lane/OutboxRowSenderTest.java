// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.outbox.engine.deleting.SentLaneNumberRecorder;
import io.bowline.outbox.engine.sending.OutboxRowSender;
import io.bowline.outbox.engine.sending.StartedRowSend;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.retry.Retry;
import io.bowline.transport.ScriptedTransport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class OutboxRowSenderTest {
  @AutoClose private final SteppedRelay relay = new SteppedRelay();

  /** The producer may have taken some of them, so none may be passed to it again at once. */
  @Test
  void allRowsOfABatchFailIfTheProducerThrows() {
    relay.outbox.append("a1", "a2");
    relay.renew();
    var builder = ProducerInternals.of(new ProducerBuilder(relay.broker.connected(), "trades"));
    OutboxRowSender sender =
        new OutboxRowSender(
            relay.outbox,
            builder,
            throwing(),
            new SentLaneNumberRecorder("shop", relay.outbox, () -> 0));

    List<StartedRowSend> results = sender.sendWithoutBlocking(List.copyOf(relay.attemptsOfARun()));

    assertEquals(
        List.of(true, true),
        results.stream().map(one -> one.result().isCompletedExceptionally()).toList());
  }

  @Test
  void rowsOfAKeyAreNotSentTogetherIfOneCouldOvertakeARefusedOne() {
    var builder =
        ProducerInternals.of(new ProducerBuilder(new ScriptedTransport().connected(), "trades"));
    RelayProducer producer = builder.openForRelay(Retry.forever(), false);
    try {
      var numbers = new SentLaneNumberRecorder("shop", relay.outbox, () -> 0);
      assertFalse(
          new OutboxRowSender(relay.outbox, builder, producer, numbers).canPipelineWithinKey());
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private static RelayProducer throwing() {
    Class<RelayProducer> type = RelayProducer.class;
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, _, _) -> {
              throw new OutOfMemoryError("a test");
            }));
  }
}
