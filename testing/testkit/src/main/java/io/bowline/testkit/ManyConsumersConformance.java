// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import io.bowline.transport.TransportConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a service with 50 consumers whose broker is a round trip of 60 ms away. A transport fails
 * it if its consumers queue up behind something that they share, such as one connection for
 * look-ups. It needs {@link BrokerFixture#proxied}, and takes about two minutes. The times to start
 * and to close depend on the machine, so they are printed and not asserted.
 */
@Tag("long")
public abstract class ManyConsumersConformance extends Conformance {

  private static final int CONSUMERS = 50;
  private static final int LANES = 4;
  private static final Duration SIMULATED_ROUND_TRIP = Duration.ofMillis(60);

  /** How long the consumers stay idle: long enough for several rounds of every periodic check. */
  private static final Duration IDLE_TIME = Duration.ofSeconds(45);

  /** Lets a subclass run these tests against its broker. */
  protected ManyConsumersConformance() {}

  @Test
  final void fiftyDistantConsumersStartStayUpAndClose() {
    Optional<Proxied> proxied = fixture().proxied();
    assumeTrue(proxied.isPresent(), "this broker has no proxy");
    FaultProxy link = proxied.orElseThrow().proxy();
    List<TopicAndGroups> places =
        Stream.generate(() -> env().createTopic(LANES)).limit(CONSUMERS).toList();
    env().addCleanup(link::forward);
    link.latency(SIMULATED_ROUND_TRIP.dividedBy(2));

    long starting = System.nanoTime();
    Bowline service = connectWithMetrics(proxied.orElseThrow().address());
    env().addCleanup(service::close);
    Set<String> handled = ConcurrentHashMap.newKeySet();
    List<ReliableConsumer> consumers = new ArrayList<>();
    for (TopicAndGroups place : places) {
      consumers.add(
          service.consumer(place.topic(), place.group()).start(one -> handled.add(one.text())));
    }
    System.out.printf(
        "[bowline] %d consumers started in %d ms%n", CONSUMERS, millisSince(starting));

    sendToEachAndAwaitHandled(places, "first", handled);
    assertStayUp(consumers);
    System.out.printf("[bowline] %d idle consumers use %d connections%n", CONSUMERS, link.open());
    sendToEachAndAwaitHandled(places, "after idling", handled);

    long closing = System.nanoTime();
    service.close();
    System.out.printf("[bowline] %d consumers closed in %d ms%n", CONSUMERS, millisSince(closing));
    assertEquals(List.of(), healthsOtherThan(Status.CLOSED, consumers));
    link.awaitOpenAtMost(0, env().awaitTimeout());
  }

  /** Connects with metrics, as in production: each consumer then also asks for its backlog. */
  private Bowline connectWithMetrics(String address) {
    TransportConfig config = fixture().config();
    Bowline.Builder builder = Bowline.at(address).metrics(new SimpleMeterRegistry());
    config.properties().forEach(builder::property);
    return builder.connectTimeout(config.connectTimeout()).connect();
  }

  private void sendToEachAndAwaitHandled(
      List<TopicAndGroups> places, String text, Set<String> handledTexts) {
    List<String> topics = places.stream().map(TopicAndGroups::topic).toList();
    places.forEach(to -> env().awaitReceipt(env().sendKeyed(to, "k", to.topic() + text)));
    Patience.until(
        env().awaitTimeout(),
        "each consumer has handled the message '" + text + "'",
        () -> topics.stream().allMatch(topic -> handledTexts.contains(topic + text)),
        () -> topics.stream().filter(topic -> !handledTexts.contains(topic + text)).toList());
  }

  private void assertStayUp(List<ReliableConsumer> consumers) {
    Patience.until(
        env().awaitTimeout(),
        "all consumers are UP",
        () -> healthsOtherThan(Status.UP, consumers).isEmpty(),
        () -> healthsOtherThan(Status.UP, consumers));
    List<Health> unwell = new ArrayList<>();
    Patience.holdsWithin(IDLE_TIME, () -> unwell.addAll(healthsOtherThan(Status.UP, consumers)));
    assertEquals(List.of(), unwell, "the health of idle consumers");
  }

  private static List<Health> healthsOtherThan(Status status, List<ReliableConsumer> consumers) {
    return consumers.stream()
        .map(ReliableConsumer::health)
        .filter(health -> health.status() != status)
        .toList();
  }

  private static long millisSince(long nanoTime) {
    return Duration.ofNanos(System.nanoTime() - nanoTime).toMillis();
  }
}
