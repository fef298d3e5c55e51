// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.LaneNumber;
import io.bowline.message.Message;
import io.bowline.message.engine.ResentCopies;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.send.SendFuture;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends {@linkplain ResentCopies copies of kept messages} to one group. Thread-safe. */
public final class GroupResender implements AutoCloseable {
  private final String group;
  private final ReliableProducer producer;

  /** A copy that the broker has confirmed, with the number by which the group will know it. */
  public record ConfirmedCopy(String messageId, SentChain chain, long number) {}

  /**
   * Prepares the route to the group, and opens a producer.
   *
   * @param producerOfSource configures a producer for a source
   * @throws io.bowline.transport.TransportException if the group has no queue, or the broker does
   *     not answer
   */
  public GroupResender(
      Function<String, ProducerBuilder> producerOfSource, String topic, String group) {
    ProducerBuilder builder = producerOfSource.apply(TopicSpec.replayGroup(group));
    ProducerInternals.of(builder)
        .broker()
        .transport()
        .capability(LetterQueues.class)
        .ifPresent(queues -> queues.routeReplays(topic, group));
    this.group = group;
    this.producer = ProducerInternals.of(builder.window(10_000, 1L << 30)).openWithoutFailureLog();
  }

  /** Sends a copy. The caller bounds how many are in flight. */
  public CompletableFuture<ConfirmedCopy> send(Message kept) {
    CompletableFuture<Receipt> sent = producer.send(ResentCopies.addressTo(group, kept));
    return sent.thenApply(receipt -> {
      LaneNumber number = ((SendFuture) sent).laneNumber();
      SentChain chain = ((RelayProducer) producer).chainIdOf(kept.topic(), number.lane());
      return new ConfirmedCopy(receipt.messageId(), chain, number.sequence());
    });
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
  }
}
