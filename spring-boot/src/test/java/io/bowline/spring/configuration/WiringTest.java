// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;

/** What the starter takes from the application, and what takes the place of its own beans. */
public final class WiringTest {
  private final Shop shop = new Shop(false);

  private static void send(Bowline bowline) {
    try (ReliableProducer producer = bowline.producer("test").open()) {
      producer.send(Message.to(Shop.TOPIC).key("user-7").text("100")).join();
    }
  }

  @Configuration(proxyBeanMethods = false)
  public static class Telemetry {
    public final List<String> observed = new CopyOnWriteArrayList<>();

    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }

    @Bean
    ObservationRegistry observations() {
      ObservationRegistry registry = ObservationRegistry.create();
      registry
          .observationConfig()
          .observationHandler(
              new ObservationHandler<Observation.Context>() {
                @Override
                public void onStop(Observation.Context context) {
                  observed.add(context.getName());
                }

                @Override
                public boolean supportsContext(Observation.Context context) {
                  return true;
                }
              });
      return registry;
    }
  }

  @Test
  void metersAndObservationsAreThoseOfTheApplication() {
    shop.with(Telemetry.class);
    shop.run(context -> {
      send(context.getBean(Bowline.class));
      MeterRegistry meters = context.getBean(MeterRegistry.class);
      assertTrue(
          meters.getMeters().stream()
              .anyMatch(meter -> meter.getId().getName().startsWith("bowline.producer")),
          () -> meters.getMeters().toString());
      assertEquals(1, context.getBean(Telemetry.class).observed.size());
    });
  }

  /** Two brokers, and a listener at the second. */
  @Configuration(proxyBeanMethods = false)
  static class TwoBrokers {
    final List<String> seen = new CopyOnWriteArrayList<>();

    private static Bowline connected() {
      Bowline bowline = Bowline.connect(InMemoryBroker.named("two-" + UUID.randomUUID()).address());
      bowline.admin().ensure(TopicSpec.of(Shop.TOPIC).groups("beans"));
      return bowline;
    }

    @Bean
    @Primary
    Bowline first() {
      return connected();
    }

    @Bean
    Bowline second() {
      return connected();
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", broker = "second")
    void deduct(String beans) {
      seen.add(beans);
    }
  }

  @Test
  void aListenerNamesItsBroker() {
    shop.with(TwoBrokers.class);
    shop.run(context -> {
      send(context.getBean("second", Bowline.class));
      List<String> seen = context.getBean(TwoBrokers.class).seen;
      Patience.until("it arrives", () -> seen.equals(List.of("100")), () -> seen);
    });
  }

  @Test
  void anEnforcedAuditLetsATestInMemoryStart() {
    shop.property("bowline.audit", "enforce");
    try (ConnectionLog log = new ConnectionLog()) {
      shop.run(context -> send(context.getBean(Bowline.class)));
      assertTrue(log.all().contains("Nothing was audited"), log::all);
    }
  }
}
