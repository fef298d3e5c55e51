// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.engine.broker.Environment;
import io.bowline.testkit.engine.broker.Environment.Place;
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
public final class RollingDeployment {
  public static final int MEMBERS = 3;

  private static final int LANES = 12;
  private static final int KEYS = 240;
  private static final int BACKLOG = 600;
  private static final int BATCH = 50;
  private static final int CONCURRENCY = 8;

  /** The least time of a handler. Some take longer, so that messages of a lane pass each other. */
  private static final Duration WORK = Duration.ofMillis(20);

  private final Environment env;
  private final TransportConfig config;
  private final String address;
  private final Place place;
  private final HandlerLog log = new HandlerLog();
  private final Deque<Instance> members = new ArrayDeque<>();
  private final CompletableFuture<Void> traffic = new CompletableFuture<>();
  private volatile int sent;
  private volatile boolean sending = true;

  /**
   * Creates the topic.
   *
   * @param address by which the members reach the broker
   */
  public RollingDeployment(Environment env, TransportConfig config, String address) {
    this.env = env;
    this.config = config;
    this.address = address;
    this.place = env.place(LANES);
  }

  /** Starts the members and the traffic, and returns when all members work. */
  public void start() {
    for (int i = 0; i < MEMBERS; i++) {
      members.add(new Instance());
    }
    env.atEnd(this::stopTraffic);
    new Thread(this::send, "deployment-traffic").start();
    awaitStableGroup();
  }

  private void send() {
    try (ReliableProducer producer = new ProducerBuilder(env.connected(), "shop").open()) {
      while (sending) {
        if (sent - log.handled() < BACKLOG) {
          int from = sent;
          Assertions.assertEquals(List.of(), producer.sendAll(batch(from)).join().unconfirmed());
          sent = from + BATCH;
        } else {
          LockSupport.parkNanos(WORK.toNanos());
        }
      }
    } catch (RuntimeException | AssertionError failure) {
      traffic.completeExceptionally(failure);
    } finally {
      traffic.complete(null);
    }
  }

  private List<Message> batch(int from) {
    return IntStream.range(from, from + BATCH)
        .mapToObj(i -> Message.to(place.topic()).key("k" + i % KEYS).text(Integer.toString(i)))
        .toList();
  }

  private void stopTraffic() {
    sending = false;
    traffic.join();
  }

  /** Starts a member, and closes the oldest one when the new one has got its lanes. */
  public void replaceOldestInStableGroup() {
    members.add(new Instance());
    awaitStableGroup();
    members.remove().close();
    awaitStableGroup();
  }

  /**
   * Starts a member, and closes the oldest one soon after that has given up a lane. Where a broker
   * shares lanes among members, the first message of the new member takes the place of that event.
   */
  public void replaceOldestDuringRebalance() {
    Instance oldest = members.remove();
    double revoked = oldest.revokedLanes();
    Instance next = new Instance();
    members.add(next);
    await("a rebalance", () -> oldest.revokedLanes() > revoked || next.handled.get() > 0);
    int before = oldest.handled.get();
    await(
        "the oldest member to go on",
        () -> oldest.handled.get() > before + 2 * CONCURRENCY || next.handled.get() > 0);
    oldest.close();
    awaitStableGroup();
  }

  /** Waits until every member handles messages, and no lane has been left behind since. */
  private void awaitStableGroup() {
    for (Instance member : members) {
      int before = member.handled.get();
      await("each member to handle a message", () -> member.handled.get() > before);
    }
    awaitAllSent();
  }

  private void awaitAllSent() {
    int all = sent;
    env.await(
        "all messages to be handled",
        () -> log.missingOf(all) == 0,
        () -> log.missingOf(all) + " lost; " + log);
  }

  private void await(String what, BooleanSupplier holds) {
    env.await(what, holds, () -> log);
  }

  /** Ends the traffic, fails if a message is lost, and closes the members. */
  public HandlerLog finish() {
    stopTraffic();
    awaitAllSent();
    members.forEach(Instance::close);
    return log;
  }

  private final class Instance {
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final AtomicInteger handled = new AtomicInteger();
    private final Bowline bowline;
    private final ReliableConsumer consumer;

    Instance() {
      Bowline.Builder builder = Bowline.at(address).metrics(meters);
      config.properties().forEach(builder::property);
      bowline = builder.connectTimeout(config.connectTimeout()).connect();
      env.atEnd(bowline::close);
      consumer =
          bowline.consumer(place.topic(), place.group()).concurrency(CONCURRENCY).start(this::work);
    }

    private void work(Received message) {
      boolean slow = Integer.parseInt(message.text()) % 7 == 0;
      LockSupport.parkNanos(WORK.multipliedBy(slow ? 4 : 1).toNanos());
      log.add(message);
      handled.incrementAndGet();
    }

    double revokedLanes() {
      return meters.get("bowline.consumer.lanes").tag("change", "revoked").counter().count();
    }

    void close() {
      consumer.close(env.patience());
      bowline.close();
    }
  }
}
