// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Return;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.PendingConfirms.Address;
import io.bowline.rabbitmq.Publication.Returned;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * A channel for publishing, in confirm mode before its first message. Only one thread publishes;
 * answers arrive on the client's thread.
 */
final class PublishChannel {
  private final Channel channel;
  private final PublishTrouble trouble;
  private final PendingConfirms pending = new PendingConfirms();
  private final AtomicBoolean ending = new AtomicBoolean();
  private final CountDownLatch reported = new CountDownLatch(1);

  /** Locked while late sends are removed and reported. */
  private final Object reportingLate = new Object();

  /**
   * Exchanges that have accepted a message on this channel: a later refusal does not identify the
   * message.
   */
  private final Set<String> reached = ConcurrentHashMap.newKeySet();

  private String lastReached = "";

  /** Receives the end of a channel, before and after the results of its sends. */
  interface PublishTrouble {
    /** Before they are reported. */
    void ended(ShutdownSignalException reason, List<Publication> inFlight);

    /**
     * After they were reported, and before anything is published on another channel.
     *
     * @param last when the last one of each lane was reported, by {@link System#nanoTime}
     */
    void reported(Map<TopicLane, Long> last);
  }

  private PublishChannel(Channel channel, PublishTrouble trouble) {
    this.channel = channel;
    this.trouble = trouble;
  }

  static PublishChannel open(Connection connection, PublishTrouble trouble) throws IOException {
    Channel channel = Channels.open(connection);
    PublishChannel opened = new PublishChannel(channel, trouble);
    channel.addReturnListener(opened::returned);
    channel.addConfirmListener(opened::acked, opened::nacked);
    // The client's confirmSelect would also store each number, for a feature that is not used here.
    channel.rpc(new AMQP.Confirm.Select.Builder().build());
    channel.addShutdownListener(opened::ended);
    return opened;
  }

  boolean isOpen() {
    return !ending.get() && channel.isOpen();
  }

  /** Opens other channels of the connection. */
  Channels questions(Runnable asking) throws IOException {
    return new Channels(channel.getConnection(), asking);
  }

  /** Waits until all failures of an ended channel are reported; returns false after this time. */
  boolean awaitReported(Duration patience) {
    try {
      boolean all = reported.await(patience.toNanos(), TimeUnit.NANOSECONDS);
      synchronized (reportingLate) { // waits until running reports have ended
        return all;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Writes a message; the answer arrives later. May block as long as the socket does.
   *
   * @return false if this channel has ended
   */
  boolean publish(Publication publication) {
    if (!publication.begin()) { // its time was over, and those behind it wait for its next attempt
      trouble.reported(Map.of(TopicLane.of(publication), System.nanoTime()));
      return true;
    }
    if (!pending.add(publication)) {
      return notWritten(publication);
    }
    Outgoing message = publication.message();
    try {
      channel.basicPublish(
          message.topic(),
          RabbitMessages.routingKey(message),
          true,
          RabbitMessages.properties(message),
          message.body());
      return true;
    } catch (AlreadyClosedException e) {
      // The client checks this before it writes the first byte.
      return pending.withdraw(publication) && notWritten(publication);
    } catch (IllegalArgumentException e) {
      // Names and headers that do not fit into a frame, too.
      if (pending.withdraw(publication)) {
        publication.fail(RabbitVerdicts.unwritable(message, e));
      }
      return true;
    } catch (IOException | RuntimeException e) {
      // The broker may have received a part of it, so that later answers would not match.
      giveUp(e);
      return false;
    }
  }

  private boolean notWritten(Publication publication) {
    publication.fail(RabbitVerdicts.behind(publication.message()));
    trouble.reported(Map.of(TopicLane.of(publication), System.nanoTime()));
    return false;
  }

  /** Fails sends without an answer in time, and unwritten ones behind them. */
  void failLate(long now, Function<Outgoing, TransportException> why) {
    synchronized (reportingLate) {
      List<Publication> late = pending.removeLate(now);
      if (!late.isEmpty()) {
        trouble.reported(failed(late, why));
      }
    }
  }

  /** Reports the failures, and returns when the last one of each lane was reported. */
  private static Map<TopicLane, Long> failed(
      List<Publication> publications, Function<Outgoing, TransportException> why) {
    Map<TopicLane, Long> last = new HashMap<>();
    for (Publication each : publications) {
      each.fail(why.apply(each.message()));
      last.put(TopicLane.of(each), System.nanoTime());
    }
    return last;
  }

  /** Ends this channel; sends in flight are UNKNOWN. */
  void giveUp(Throwable why) {
    ShutdownSignalException reason = new ShutdownSignalException(false, true, null, channel);
    reason.initCause(why);
    ended(reason);
    RabbitConnections.inBackground("bowline-rabbitmq-close", () -> Channels.abort(channel));
  }

  private void returned(Return back) {
    Address address =
        new Address(back.getExchange(), back.getRoutingKey(), back.getProperties().getMessageId());
    pending.returned(address, new Returned(back.getReplyCode(), back.getReplyText()));
  }

  private void acked(long number, boolean multiple) {
    for (Publication each : pending.answered(number, multiple)) {
      Outgoing message = each.message();
      reached(message.topic());
      Returned returned = each.returned();
      if (returned == null) {
        each.confirm();
      } else {
        each.fail(RabbitVerdicts.returned(message, returned.code(), returned.text()));
      }
    }
  }

  private void nacked(long number, boolean multiple) {
    for (Publication each : pending.answered(number, multiple)) {
      reached(each.message().topic());
      each.fail(RabbitVerdicts.nacked(each.message()));
    }
  }

  private void reached(String topic) {
    if (!topic.equals(lastReached)) {
      reached.add(topic);
      lastReached = topic;
    }
  }

  private void ended(ShutdownSignalException reason) {
    if (!ending.compareAndSet(false, true)) {
      return;
    }
    try {
      List<Publication> cut = pending.close();
      trouble.ended(reason, cut);
      trouble.reported(failed(cut, message -> verdict(message, reason, cut)));
    } finally {
      reported.countDown();
    }
  }

  private TransportException verdict(
      Outgoing message, ShutdownSignalException reason, List<Publication> cut) {
    String topic = message.topic();
    boolean mayProve = RabbitVerdicts.names(reason, topic) && !reached.contains(topic);
    return mayProve && cut.stream().filter(each -> goesTo(topic, each)).count() == 1
        ? RabbitVerdicts.forbidden(message, reason)
        : RabbitVerdicts.cut(message, reason);
  }

  private static boolean goesTo(String topic, Publication publication) {
    return topic.equals(publication.message().topic());
  }
}
