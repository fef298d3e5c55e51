// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.handlers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.report.InMemorySentLog;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class ConsumerTagsTest {
  private static boolean brokerMayFilter(UnaryOperator<ConsumerBuilder> with)
      throws InterruptedException {
    try (ConsumerFixture fixture = new ConsumerFixture()) {
      with.apply(fixture.builder).tags("order.paid");
      return fixture.start().spec().tags().atBroker();
    }
  }

  /** The headers with which a producer of this name sends a message. */
  private static Map<String, String> sentBy(String source, Message message)
      throws InterruptedException {
    ScriptedTransport broker = new ScriptedTransport().topic("orders", 1);
    try (ReliableProducer producer = new ProducerBuilder(broker.connected(), source).open()) {
      var _ = producer.send(message);
      Sent sent = broker.nextSend();
      sent.confirm();
      return sent.message().headers();
    }
  }

  @Test
  void otherTagsAreSkippedUnlessTheGroupHasReplayedTheMessage() throws InterruptedException {
    Message paid = Message.to("orders").tag("order.paid").text("paid");
    Message other = Message.to("orders").tag("order.placed").text("other");
    Message replayed = other.text("replayed").header(DeadLetterHeaders.REPLAY_RUN, "1");
    try (ConsumerFixture fixture = new ConsumerFixture()) {
      fixture.builder.tags("order.paid");
      ScriptedSubscription member = fixture.start();

      member.deliver(0, null, "other", sentBy("shop", other));
      member.deliver(0, null, "paid", sentBy("till", paid));
      member.deliver(0, null, "replayed", sentBy(TopicSpec.replayGroup("billing"), replayed));

      Await.until("all are acknowledged", () -> member.accepted().size() == 3);
      assertEquals(Set.of("paid", "replayed"), Set.copyOf(fixture.begun));
    }
  }

  @Test
  void theBrokerMayFilterUnlessTheGroupNeedsEveryNumber() throws InterruptedException {
    assertTrue(brokerMayFilter(consumer -> consumer));
    assertFalse(brokerMayFilter(consumer -> consumer.onGap(_ -> {})));
    assertFalse(brokerMayFilter(consumer -> consumer.gapStore(new InMemoryGapStore())));
    assertFalse(brokerMayFilter(consumer -> consumer.sentLog(new InMemorySentLog())));
  }

  @Test
  void theTypeCountsOnlyForAMessageWithoutATag() throws InterruptedException {
    Message typed = Message.to("orders").type("order.placed").text("order");
    try (ConsumerFixture fixture = new ConsumerFixture()) {
      fixture.builder.tags("order.*");
      ScriptedSubscription member = fixture.start();
      member.deliver(0, null, "other tag", sentBy("a", typed.tag("other").text("other tag")));
      member.deliver(0, null, "other type", sentBy("b", typed.type("other").text("other type")));
      member.deliver(0, null, "order", sentBy("c", typed));

      Await.until("they are acknowledged", () -> member.accepted().size() == 3);
      assertEquals(List.of("order"), List.copyOf(fixture.begun));
    }
  }
}
