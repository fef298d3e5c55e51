// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConsumerShutdownSignalCallback;
import com.rabbitmq.client.DeliverCallback;
import com.rabbitmq.client.Delivery;
import io.bowline.rabbitmq.RabbitDelivery.Content;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A channel that consumes the queues of some lanes, with its received messages and their tags. The
 * client's threads add messages; everything else is done by the polling thread.
 */
final class ConsumeChannel {
  private final ConsumeTarget target;
  private final Channel channel;
  private final PollSignal signal;
  private final PrefetchLimit limit;
  private final int prefetch;
  private final String name = Long.toString(ThreadLocalRandom.current().nextLong() >>> 1, 36);
  private final DeliveryTags tags = new DeliveryTags();
  private final TreeSet<Integer> acknowledged = new TreeSet<>();
  private final ReentrantLock lock = new ReentrantLock();

  /** Limited by the prefetch of the queues. */
  private final Deque<RabbitDelivery> arrived = new ArrayDeque<>();

  private boolean first = true;
  private @Nullable String end;

  /** The consumed queues, and how many unsettled messages each may have. */
  record ConsumeTarget(String topic, String group, int lanes, int prefetch) {
    String queue(int lane) {
      return RabbitNames.queue(topic, group, lane);
    }
  }

  private ConsumeChannel(
      ConsumeTarget target, Channel channel, PollSignal signal, PrefetchLimit limit) {
    this.target = target;
    this.channel = channel;
    this.signal = signal;
    this.limit = limit;
    this.prefetch = limit.perLane();
  }

  /** Opens a channel and starts consuming; closes it if a queue refuses. */
  static ConsumeChannel open(
      Connection connection,
      ConsumeTarget target,
      Collection<Integer> lanes,
      PollSignal signal,
      PrefetchLimit limit)
      throws IOException {
    Channel channel = Channels.open(connection);
    ConsumeChannel opened = new ConsumeChannel(target, channel, signal, limit);
    channel.addShutdownListener(reason -> opened.end(RabbitVerdicts.describe(reason)));
    try {
      channel.basicQos(opened.prefetch, false);
      for (int lane : lanes) {
        opened.consume(lane);
      }
      return opened;
    } catch (IOException | RuntimeException e) {
      Channels.abort(channel);
      throw e;
    }
  }

  private void consume(int lane) throws IOException {
    String queue = target.queue(lane);
    first &= channel.queueDeclarePassive(queue).getConsumerCount() == 0;
    DeliverCallback deliver = (consumer, message) -> arrive(lane, message);
    // After this the queue delivers nothing more, although the channel stays open.
    CancelCallback cancelled = consumer -> end("queue " + queue + " cancelled its consumer");
    ConsumerShutdownSignalCallback shutdown =
        (consumer, reason) -> end(RabbitVerdicts.describe(reason));
    channel.basicConsume(queue, false, deliver, cancelled, shutdown);
  }

  private void arrive(int lane, Delivery message) {
    AMQP.BasicProperties properties = message.getProperties();
    String id = properties.getMessageId();
    Content content =
        new Content(
            target.topic,
            lane,
            RabbitMessages.key(properties),
            RabbitMessages.headers(properties),
            message.getBody(),
            id == null || id.isBlank() ? null : id,
            () -> RabbitMessages.raw(target.topic, lane, message));
    int attempt = RabbitMessages.attempt(properties, message.getEnvelope().isRedeliver());
    RabbitDelivery delivery =
        new RabbitDelivery(name, message.getEnvelope().getDeliveryTag(), content, attempt);
    boolean fits = true;
    lock.lock();
    try {
      if (end == null) {
        arrived.addLast(delivery);
        fits = limit.arrived(delivery.body().length) || prefetch == 1;
      }
    } finally {
      lock.unlock();
    }
    if (!fits) {
      end("the prefetch exceeded the memory limit; it is smaller now");
    }
    signal.ring();
  }

  /** Whether the prefetch could be much larger than when the channel was opened. */
  boolean isNarrow() {
    return limit.perLane() >= 4L * prefetch;
  }

  /** A unique name. */
  String name() {
    return name;
  }

  /** Whether there was no other consumer, so that this one is probably the active one. */
  boolean cameFirst() {
    return first;
  }

  /** Why it ended, or null if it is open. */
  @Nullable String ended() {
    lock.lock();
    try {
      return end;
    } finally {
      lock.unlock();
    }
  }

  /** Removes and returns up to this many received messages. */
  List<RabbitDelivery> take(int max) {
    List<RabbitDelivery> taken = new ArrayList<>();
    lock.lock();
    try {
      while (end == null && taken.size() < max && !arrived.isEmpty()) {
        RabbitDelivery next = arrived.removeFirst();
        limit.gone(next.body().length);
        tags.handedOut(next.tag());
        taken.add(next);
      }
    } finally {
      lock.unlock();
    }
    return taken;
  }

  /** Marks a delivery as accepted; false if it can no longer be acknowledged. */
  boolean accept(RabbitDelivery delivery) {
    if (ended() != null || !tags.accept(delivery.tag())) {
      return false;
    }
    acknowledged.add(delivery.lane());
    return true;
  }

  /** Acknowledges all accepted messages. */
  void flush() {
    if (ended() != null) {
      return;
    }
    try {
      tags.flush(channel::basicAck);
    } catch (IOException | AlreadyClosedException e) {
      end("acknowledging failed: " + RabbitVerdicts.describe(e));
    }
  }

  /**
   * Stops consuming in order: if a queue notices the end of the channel before the
   * acknowledgements, it delivers the messages to another member. Unsettled messages return to
   * their place in the queue.
   *
   * @return false if the broker did not answer
   */
  boolean leave() {
    flush();
    try {
      // The broker's channel holds back acknowledgements while 32 commands to a queue are
      // unanswered. The first barrier is answered after those, which releases the others; the
      // second one after them.
      for (int lane : acknowledged) {
        barrier(target.queue(lane));
        barrier(target.queue(lane));
      }
      end("left");
      channel.close();
      return true;
    } catch (IOException | TimeoutException | RuntimeException e) {
      giveUp("leaving failed: " + RabbitVerdicts.describe(e));
      return false;
    }
  }

  /**
   * Waits until a quorum queue has received everything that was written before. Adding a consumer
   * is logged by the queue, as acknowledgements are, while a passive declaration overtakes them.
   * With a single active consumer, this one waits behind it, and disappears with the channel.
   */
  private void barrier(String queue) throws IOException {
    channel.basicConsume(queue, false, (consumer, message) -> {}, consumer -> {});
  }

  /**
   * Closes it without waiting for the broker. If only a consumer was cancelled, the
   * acknowledgements are still sent.
   */
  void giveUp(String why) {
    end(why);
    try {
      if (channel.isOpen()) {
        tags.flush(channel::basicAck);
      }
    } catch (IOException | AlreadyClosedException e) {
      // Then accepted messages are redelivered, as after every cut.
    }
    RabbitConnections.inBackground("bowline-rabbitmq-close", () -> Channels.abort(channel));
  }

  private void end(String why) {
    lock.lock();
    try {
      if (end == null) {
        end = why;
        arrived.forEach(delivery -> limit.gone(delivery.body().length));
        arrived.clear();
      }
    } finally {
      lock.unlock();
    }
    signal.ring();
  }
}
