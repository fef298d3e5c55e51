// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.convert.ConversionServiceParameterValueMapper;
import org.springframework.boot.actuate.endpoint.web.EndpointMediaTypes;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpointDiscoverer;

/** The limits of a running listener change through the registry and through Actuator. */
final class ListenerLimitsTest {
  private static final ThreadLocal<String> LOGIN = new InheritableThreadLocal<>();

  static class SerialBesideConcurrent extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, concurrency = 4)
    void bill(String body) {
      seen().add(String.valueOf(LOGIN.get()));
    }

    @BowlineListener(topic = Billing.DEAD, group = Billing.GROUP, concurrency = 1)
    void book(String body) {}

    @BowlineListener(topic = Billing.DEAD, group = "alone", concurrency = 1)
    void archive(String body) {}
  }

  static class TwoTopics {
    final Semaphore mayReturn = new Semaphore(0);
    final AtomicInteger running = new AtomicInteger();
    final AtomicInteger mostRunning = new AtomicInteger();

    @BowlineListener(
        topics = {Billing.TOPIC, Billing.DEAD},
        group = Billing.GROUP,
        concurrency = 2)
    void on(String body) throws InterruptedException {
      mostRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
      mayReturn.acquire();
      running.decrementAndGet();
    }
  }

  private final Billing billing =
      new Billing(TwoTopics.class).with("bowline.listener.rate-limit=5000");

  private static void assertLimits(ListenerRegistry registry, int calls, OptionalDouble rate) {
    List<ReliableConsumer> consumers = registry.consumers("billing");
    assertEquals(
        List.of(calls, calls), consumers.stream().map(ReliableConsumer::concurrency).toList());
    assertEquals(List.of(rate, rate), consumers.stream().map(ReliableConsumer::rateLimit).toList());
  }

  @Test
  void theTopicsOfAListenerShareItsNewConcurrency() {
    billing.run(context -> {
      ListenerRegistry registry = context.getBean(ListenerRegistry.class);
      TwoTopics listener = context.getBean(TwoTopics.class);
      billing.send(
          IntStream.range(0, 40)
              .mapToObj(
                  i -> Message.to(i % 2 == 0 ? Billing.TOPIC : Billing.DEAD).key("k" + i).text("x"))
              .toArray(Message[]::new));
      Patience.until("two calls run", () -> listener.mostRunning.get() == 2);
      registry.setConcurrency("billing", 9);
      Patience.until("nine calls run", () -> listener.mostRunning.get() == 9);
      registry.setConcurrency("billing", 3);
      listener.mostRunning.set(0);
      listener.mayReturn.release(12);
      Patience.until(
          "three calls run",
          () -> listener.mayReturn.availablePermits() == 0 && listener.mostRunning.get() >= 3);
      listener.mayReturn.release(40);
      Patience.until("all are handled", () -> billing.unacknowledged() == 0);
      assertEquals(3, listener.mostRunning.get());
    });
  }

  @Test
  void changedLimitsOutlastAStopAndStart() {
    billing.run(context -> {
      ListenerRegistry registry = context.getBean(ListenerRegistry.class);
      registry.setConcurrency("billing", 6);
      registry.stop("billing");
      registry.removeRateLimit("billing");
      assertThrows(IllegalArgumentException.class, () -> registry.setConcurrency("billing", 0));
      assertThrows(IllegalArgumentException.class, () -> registry.setRateLimit("billing", 0));
      registry.start("billing");
      assertLimits(registry, 6, OptionalDouble.empty());
    });
  }

  @Test
  void theEndpointChangesAllThatItIsGivenOrNothing() {
    billing.run(context -> {
      ListenerRegistry registry = context.getBean(ListenerRegistry.class);
      BowlineListenersEndpoint endpoint = new BowlineListenersEndpoint(registry);
      assertEquals(200, endpoint.change("billing", "4", "2.5", "true").getStatus());
      for (var refused :
          List.of(
              endpoint.change("billing", "8", "0", "false"),
              endpoint.change("billing", "0", "none", "false"),
              endpoint.change("billing", "many", "9", null),
              endpoint.change("billing", "8", null, "maybe"),
              endpoint.change("billing", null, null, null),
              endpoint.change("unknown", null, null, "false"))) {
        assertEquals(400, refused.getStatus());
      }
      assertLimits(registry, 4, OptionalDouble.of(2.5));
      assertTrue(endpoint.read().toString().contains("concurrency=4, rateLimit=2.5, paused=true"));
      endpoint.change("billing", null, "none", "false");
      assertTrue(endpoint.read().toString().contains("concurrency=4, paused=false"));
    });
  }

  @Test
  void actuatorFindsTheEndpointOffByDefaultWithOptionalValuesAndNoOthers() {
    new Shop(false)
        .run(context -> {
          WebEndpointDiscoverer discoverer =
              new WebEndpointDiscoverer(
                  context,
                  new ConversionServiceParameterValueMapper(),
                  EndpointMediaTypes.DEFAULT,
                  List.of(),
                  List.of(),
                  context.getBeansOfType(OperationInvokerAdvisor.class).values(),
                  List.of(),
                  List.of());
          var endpoint =
              discoverer.getEndpoints().stream()
                  .filter(one -> one.getRootPath().equals("bowlinelisteners"))
                  .findFirst()
                  .orElseThrow();
          assertEquals(Access.NONE, endpoint.getDefaultAccess());
          var change =
              endpoint.getOperations().stream()
                  .filter(one -> one.getType() == OperationType.WRITE)
                  .findFirst()
                  .orElseThrow();
          Object misspelt =
              change.invoke(
                  new InvocationContext(
                      SecurityContext.NONE,
                      Map.of("id", "billing", "concurrency", "2", "ratelimit", "5")));
          assertTrue(
              String.valueOf(((WebEndpointResponse<?>) misspelt).getBody())
                  .contains("Unknown fields [ratelimit]"));
          Object response =
              change.invoke(new InvocationContext(SecurityContext.NONE, Map.of("id", "unknown")));
          assertTrue(
              String.valueOf(((WebEndpointResponse<?>) response).getBody())
                  .contains("No listener has the id unknown"));
        });
  }

  @Test
  void aSerialListenerIsRaisedOnlyByAnIdOfItsOwn() {
    new Billing(SerialBesideConcurrent.class)
        .run(context -> {
          ListenerRegistry registry = context.getBean(ListenerRegistry.class);
          registry.setConcurrency("billing", 8);
          registry.setConcurrency("alone", 8);
          assertEquals(
              Map.of(Billing.TOPIC, 8, Billing.DEAD, 1),
              registry.consumers("billing").stream()
                  .collect(
                      Collectors.toMap(ReliableConsumer::topic, ReliableConsumer::concurrency)));
          assertEquals(8, registry.consumers("alone").getFirst().concurrency());
        });
  }

  @Test
  void aListenerThatAnOperatorStartsInheritsOnlyFromTheApplication() {
    Billing service = new Billing(SerialBesideConcurrent.class);
    LOGIN.set("application");
    try {
      service.run(context -> {
        LOGIN.set("operator");
        service.handle(Billing.order("one"));
        context.getBean(ListenerRegistry.class).stop("billing");
        context.getBean(ListenerRegistry.class).start("billing");
        assertEquals(List.of("application", "application"), service.handle(Billing.order("two")));
      });
    } finally {
      LOGIN.remove();
    }
  }
}
