// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.transport.TransportConfig;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;

/**
 * A group under traffic whose members are replaced. Each has its own connection, as an instance of
 * a service has. The traffic keeps a fixed backlog, so every member is busy when it closes.
 */
public final class RollingDeploymentScenario {
  public static final int MEMBERS = 3;

  private static final int LANES = 12;
  private static final int KEYS = 240;
  private static final int TARGET_BACKLOG = 600;
  private static final int SEND_BATCH_SIZE = 50;
  private static final int CONCURRENCY = 8;

  /**
   * The minimum duration of a handler call. Some calls take longer, so that the messages of a lane
   * finish out of order.
   */
  private static final Duration MIN_HANDLER_TIME = Duration.ofMillis(20);

  private final BrokerTestEnvironment env;
  private final TransportConfig config;
  private final String address;
  private final TopicAndGroups topicAndGroups;
  private final HandlerCallLog handlerCalls = new HandlerCallLog();
  private final Deque<ServiceInstance> members = new ArrayDeque<>();
  private final CompletableFuture<Void> trafficEnded = new CompletableFuture<>();
  private volatile int sentCount;
  private volatile boolean sending = true;

  /**
   * Creates the topic.
   *
   * @param address by which the members reach the broker
   */
  public RollingDeploymentScenario(
      BrokerTestEnvironment env, TransportConfig config, String address) {
    this.env = env;
    this.config = config;
    this.address = address;
    this.topicAndGroups = env.createTopic(LANES);
  }

  /** Starts the members and the traffic, and returns when all members work. */
  public void start() {
    for (int i = 0; i < MEMBERS; i++) {
      members.add(new ServiceInstance());
    }
    env.addCleanup(this::stopTraffic);
    new Thread(this::sendUntilStopped, "deployment-traffic").start();
    awaitStableGroup();
  }

  private void sendUntilStopped() {
    try (ReliableProducer producer = new ProducerBuilder(env.defaultConnection(), "shop").open()) {
      while (sending) {
        if (sentCount - handlerCalls.handledCount() < TARGET_BACKLOG) {
          int from = sentCount;
          Assertions.assertEquals(
              List.of(), producer.sendAll(batchFrom(from)).join().unconfirmed());
          sentCount = from + SEND_BATCH_SIZE;
        } else {
          LockSupport.parkNanos(MIN_HANDLER_TIME.toNanos());
        }
      }
    } catch (RuntimeException | AssertionError failure) {
      trafficEnded.completeExceptionally(failure);
    } finally {
      trafficEnded.complete(null);
    }
  }

  private List<Message> batchFrom(int firstNumber) {
    return IntStream.range(firstNumber, firstNumber + SEND_BATCH_SIZE)
        .mapToObj(
            i -> Message.to(topicAndGroups.topic()).key("k" + i % KEYS).text(Integer.toString(i)))
        .toList();
  }

  private void stopTraffic() {
    sending = false;
    trafficEnded.join();
  }

  /** Starts a member, and closes the oldest one when the new one has got its lanes. */
  public void replaceOldestInStableGroup() {
    members.add(new ServiceInstance());
    awaitStableGroup();
    members.remove().close();
    awaitStableGroup();
  }

  /**
   * Starts a new member, and closes the oldest member soon after one of its lanes was revoked. On a
   * broker whose members share lanes, the new member's first message triggers the close instead.
   */
  public void replaceOldestDuringRebalance() {
    ServiceInstance oldest = members.remove();
    double revoked = oldest.revokedLaneCount();
    ServiceInstance next = new ServiceInstance();
    members.add(next);
    await("a rebalance", () -> oldest.revokedLaneCount() > revoked || next.handledCount.get() > 0);
    int before = oldest.handledCount.get();
    await(
        "the oldest member to go on",
        () -> oldest.handledCount.get() > before + 2 * CONCURRENCY || next.handledCount.get() > 0);
    oldest.close();
    awaitStableGroup();
  }

  /**
   * Waits until every member has handled another message, and then until all messages sent so far
   * are handled.
   */
  private void awaitStableGroup() {
    for (ServiceInstance member : members) {
      int before = member.handledCount.get();
      await("each member to handle a message", () -> member.handledCount.get() > before);
    }
    awaitSentHandled();
  }

  private void awaitSentHandled() {
    int all = sentCount;
    env.await(
        "all messages to be handled",
        () -> handlerCalls.countUnhandled(all) == 0,
        () -> handlerCalls.countUnhandled(all) + " lost; " + handlerCalls);
  }

  private void await(String description, BooleanSupplier condition) {
    env.await(description, condition, () -> handlerCalls);
  }

  /** Ends the traffic, fails if a message is lost, and closes the members. */
  public HandlerCallLog drainAndCloseMembers() {
    stopTraffic();
    awaitSentHandled();
    members.forEach(ServiceInstance::close);
    return handlerCalls;
  }

  private final class ServiceInstance {
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final AtomicInteger handledCount = new AtomicInteger();
    private final Bowline bowline;
    private final ReliableConsumer consumer;

    ServiceInstance() {
      Bowline.Builder builder = Bowline.at(address).metrics(meters);
      config.properties().forEach(builder::property);
      bowline = builder.connectTimeout(config.connectTimeout()).connect();
      env.addCleanup(bowline::close);
      consumer =
          bowline
              .consumer(topicAndGroups.topic(), topicAndGroups.group())
              .concurrency(CONCURRENCY)
              .start(this::handleMessage);
    }

    private void handleMessage(Received message) {
      boolean slow = Integer.parseInt(message.text()) % 7 == 0;
      LockSupport.parkNanos(MIN_HANDLER_TIME.multipliedBy(slow ? 4 : 1).toNanos());
      handlerCalls.add(message);
      handledCount.incrementAndGet();
    }

    double revokedLaneCount() {
      return meters.get("bowline.consumer.lanes").tag("change", "revoked").counter().count();
    }

    void close() {
      consumer.close(env.awaitTimeout());
      bowline.close();
    }
  }
}
