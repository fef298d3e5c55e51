// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import io.bowline.message.Lanes;
import java.io.IOException;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * RabbitMQ's own client with asynchronous confirms as in its documentation: one channel and an
 * ordered map of unconfirmed messages. Persistent and mandatory, with an id to identify returned
 * messages.
 */
final class PlainRabbitProducerAdapter implements ProducerUnderTest {
  private final Connection connection;
  private final Channel channel;
  private final ConcurrentNavigableMap<Long, byte[]> unconfirmed = new ConcurrentSkipListMap<>();
  private final InFlightSendLimiter window;
  private final SendOutcomeCounter outcomeCounter;
  private final int lanes;
  private long nextMessageId;

  private PlainRabbitProducerAdapter(
      String address, int lanes, int window, SendOutcomeCounter outcomeCounter) throws Exception {
    this.connection = RabbitBenchmarkBroker.connectionFactory(address).newConnection("bare");
    this.channel = connection.createChannel();
    this.window = new InFlightSendLimiter(window);
    this.outcomeCounter = outcomeCounter;
    this.lanes = lanes;
    channel.confirmSelect();
    channel.addConfirmListener(this::onAck, (number, _) -> onNack(number));
    channel.addReturnListener(
        back -> outcomeCounter.recordFailure(new IOException("returned: " + back.getReplyText())));
  }

  /** Lane {@code n} has the routing key {@code n}. */
  static Opener opener(String address, int lanes, int window) {
    return tally -> new PlainRabbitProducerAdapter(address, lanes, window, tally);
  }

  @Override
  public void send(String topic, String key, byte[] body) throws Exception {
    window.acquire(body.length);
    unconfirmed.put(channel.getNextPublishSeqNo(), body);
    publish(topic, key, body);
  }

  private void publish(String topic, String key, byte[] body) throws IOException {
    AMQP.BasicProperties properties =
        new AMQP.BasicProperties.Builder()
            .deliveryMode(2)
            .messageId(Long.toString(nextMessageId++))
            .build();
    channel.basicPublish(topic, Integer.toString(Lanes.of(key, lanes)), true, properties, body);
  }

  private void onAck(long number, boolean multiple) {
    if (!multiple) {
      recordConfirm(unconfirmed.remove(number));
      return;
    }
    ConcurrentNavigableMap<Long, byte[]> all = unconfirmed.headMap(number, true);
    all.values().forEach(this::recordConfirm);
    all.clear();
  }

  /**
   * Frees the window and counts the confirm. The body is null if the sender itself waits for the
   * confirm.
   */
  private void recordConfirm(byte @Nullable [] body) {
    if (body != null) {
      window.release(body.length);
      outcomeCounter.recordConfirm();
    }
  }

  private void onNack(long number) {
    outcomeCounter.recordFailure(new IOException("nacked: " + number));
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body)
      throws IOException, InterruptedException, TimeoutException {
    publish(topic, key, body);
    channel.waitForConfirmsOrDie(30_000);
  }

  @Override
  public void close() {
    connection.abort();
  }
}
