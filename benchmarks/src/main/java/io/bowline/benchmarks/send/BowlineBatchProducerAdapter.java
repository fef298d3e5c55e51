// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.BatchResult;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendResult;
import io.bowline.testkit.Patience;
import java.util.ArrayList;
import java.util.List;

/** Bowline's producer, with {@code sendAll} for each 500 messages. */
final class BowlineBatchProducerAdapter implements ProducerUnderTest {
  private static final int BATCH_SIZE = 500;

  private final Bowline bowline;
  private final ReliableProducer producer;
  private final SendOutcomeCounter outcomeCounter;
  private List<Message> unsentBatch = new ArrayList<>(BATCH_SIZE);

  private BowlineBatchProducerAdapter(
      Bowline bowline, int window, SendOutcomeCounter outcomeCounter) {
    this.bowline = bowline;
    this.producer =
        bowline.producer("benchmark").window(window, ProducerComparisonRunner.WINDOW_BYTES).open();
    this.outcomeCounter = outcomeCounter;
  }

  static Opener opener(String address, int window) {
    return tally -> new BowlineBatchProducerAdapter(Patience.connect(address), window, tally);
  }

  @Override
  public void send(String topic, String key, byte[] body) {
    unsentBatch.add(Message.to(topic).key(key).body(body));
    if (unsentBatch.size() == BATCH_SIZE) {
      sendCollected();
    }
  }

  @Override
  public void sendCollected() {
    var _ = producer.sendAll(unsentBatch).thenAccept(this::recordOutcomes);
    unsentBatch = new ArrayList<>(BATCH_SIZE);
  }

  private void recordOutcomes(BatchResult batch) {
    List<SendResult> unconfirmed = batch.unconfirmed();
    unconfirmed.forEach(one -> outcomeCounter.recordFailure(one.failure().orElseThrow()));
    outcomeCounter.recordConfirms(batch.results().size() - unconfirmed.size());
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) {
    producer.send(Message.to(topic).key(key).body(body)).join();
  }

  @Override
  public void close() {
    bowline.close();
  }
}
