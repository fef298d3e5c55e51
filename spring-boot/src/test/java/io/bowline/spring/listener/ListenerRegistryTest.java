// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;

/** How listeners are found, named, configured, paused and stopped. */
final class ListenerRegistryTest {
  static class Plain extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String body) {
      seen().add(body);
      if (body.equals("fails")) {
        throw new IllegalArgumentException("as the test has it");
      }
    }
  }

  @Lazy
  static class LazyBean extends Plain {}

  @Configuration(proxyBeanMethods = false)
  static class AllLazy {
    @Bean
    static LazyInitializationBeanFactoryPostProcessor lazy() {
      return new LazyInitializationBeanFactoryPostProcessor();
    }
  }

  @Test
  void aListenerOnALazyBeanRunsAlthoughNothingInjectsIt() {
    for (Billing billing :
        List.of(new Billing(LazyBean.class), new Billing(AllLazy.class, Plain.class))) {
      billing.run(_ -> assertEquals(List.of("one"), billing.handle(Billing.order("one"))));
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class Hidden {
    @Bean
    @Lazy
    Billing.Noting hidden() {
      return new Plain();
    }
  }

  @Test
  void aListenerWhoseBeanIsCreatedAfterTheStartRunsFromThenOn() {
    Billing billing = new Billing(Hidden.class);
    billing.run(context -> {
      context.getBean("hidden");
      assertEquals(List.of("one"), billing.handle(Billing.order("one")));
    });
  }

  @Scope("prototype")
  static class Prototype extends Plain {}

  @Test
  void aListenerOnABeanThatIsNeverCreatedEndsTheStart() {
    new Billing(Prototype.class).isRefused("Make it a singleton");
  }

  static class Expressions extends Billing.Noting {
    @BowlineListener(
        topic = "${shop.topic}",
        group = "#{'bill' + 'ing'}",
        id = "${shop.id:main}",
        deadLetters = "${shop.dead:}",
        broker = "${shop.broker:bowline}")
    void on(String body) {
      seen().add(body);
    }
  }

  @Test
  void placeholdersAndExpressionsAreResolvedInEveryText() {
    Billing billing = new Billing(Expressions.class).with("shop.topic=orders");
    billing.run(context -> {
      assertEquals(List.of("one"), billing.handle(Billing.order("one")));
      assertEquals(Set.of("main"), context.getBean(ListenerRegistry.class).ids());
    });
    new Billing(Expressions.class).isRefused("shop.topic");
    new Billing(Expressions.class)
        .with("shop.topic=#{{'a','b'}}")
        .isRefused("gives several values");
  }

  @ParameterizedTest
  @CsvSource({
    "bowline.listener.retry.attempts=3, 3",
    "bowline.listeners.billing.retry.attempts=2, 2",
    "bowline.listeners.billing.fatal=java.lang.RuntimeException, 1"
  })
  void aPropertyForTheIdComesBeforeThatForAllListeners(String property, int calls) {
    Billing billing =
        new Billing(Plain.class)
            .with(
                "bowline.listener.retry.attempts=4",
                "bowline.listener.retry.backoff=1ms",
                property);
    billing.run(_ -> assertEquals(calls, billing.handle(Billing.order("fails")).size()));
  }

  @Test
  void theTimeAfterWhichABreakerGivesUpReachesItsConsumer() {
    new Billing(Plain.class)
        .with(
            "bowline.listener.circuit-breaker.failures=2",
            "bowline.listener.circuit-breaker.give-up-after=0s")
        .isRefused("gives up is above 0");
  }

  @Test
  void aCircuitBreakerIsSetByProperties() {
    Billing billing =
        new Billing(Plain.class)
            .with(
                "bowline.listener.circuit-breaker.failures=2",
                "bowline.listener.circuit-breaker.backoff=1h");
    billing.run(context -> {
      billing.send(Billing.order("fails"));
      ReliableConsumer consumer =
          context.getBean(ListenerRegistry.class).consumers("billing").getFirst();
      Patience.until("the circuit is open", () -> consumer.health().reason().contains("held back"));
      assertEquals(2, billing.seen().size());
    });
  }

  @ParameterizedTest
  @CsvSource({
    "bowline.listener.retry.atempts=3, bowline.listener.retry.atempts",
    "bowline.listeners.billing.concurency=3, bowline.listeners.billing.concurency",
    "bowline.listener.concurrency=0, is wrong: ",
    "bowline.listener.rate-limit=-1, is wrong: ",
    "bowline.listener.fatal=java.lang.String, String",
    "bowline.listener.circuit-breaker.backoff=1s, but no failures",
    "bowline.listener.circuit-breaker.give-up-after=4h, but no failures",
    "bowline.listeners.billing.inbox=true, has an inbox"
  })
  void aSettingThatWouldBeIgnoredEndsTheStart(String property, String reason) {
    new Billing(Plain.class).with(property).isRefused(reason);
  }

  @Test
  void aListenerIsStartedPausedResumedAndStoppedByItsId() {
    Billing billing = new Billing(Plain.class).with("bowline.listener.auto-startup=false");
    billing.run(context -> {
      ListenerRegistry listeners = context.getBean(ListenerRegistry.class);
      assertEquals(List.of(), listeners.consumers("billing"));
      listeners.pause("billing", "before it runs");
      listeners.start("billing");
      assertEquals(List.of(), listeners.consumers("billing"));
      listeners.resume("billing");
      assertEquals(List.of("one"), billing.handle(Billing.order("one")));
      listeners.pause("billing", "stocktaking");
      ReliableConsumer consumer = listeners.consumers("billing").getFirst();
      assertTrue(consumer.health().reason().contains("stocktaking"));
      listeners.resume("billing");
      assertEquals(List.of("one", "two"), billing.handle(Billing.order("two")));
      listeners.stop("billing");
      assertEquals(Health.Status.CLOSED, consumer.health().status());
      assertThrows(IllegalArgumentException.class, () -> listeners.resume("shipping"));
    });
  }

  static class FourListeners {
    @BowlineListener(topic = Billing.TOPIC, group = "automatic")
    void automatic(String body) {}

    @BowlineListener(topic = Billing.TOPIC, group = "stopped")
    void stopped(String body) {}

    @BowlineListener(topic = Billing.TOPIC, group = "started")
    void started(String body) {}

    @BowlineListener(topic = Billing.TOPIC, group = "off")
    void off(String body) {}
  }

  private static List<String> runningIds(ListenerRegistry listeners) {
    return listeners.ids().stream().filter(id -> !listeners.consumers(id).isEmpty()).toList();
  }

  @Test
  void aRestartOfTheContextStartsTheListenersThatWereRunning() {
    new Billing(FourListeners.class)
        .with(
            "bowline.listeners.started.auto-startup=false",
            "bowline.listeners.off.auto-startup=false")
        .run(context -> {
          ListenerRegistry listeners = context.getBean(ListenerRegistry.class);
          listeners.start("started");
          listeners.stop("stopped");
          for (int restart = 0; restart < 2; restart++) {
            ((ConfigurableApplicationContext) context).stop();
            assertEquals(List.of(), runningIds(listeners));
            ((ConfigurableApplicationContext) context).start();
            assertEquals(List.of("automatic", "started"), runningIds(listeners));
          }
          listeners.start();
          assertEquals(List.of("automatic", "started", "stopped"), runningIds(listeners));
        });
  }

  /** Does what Spring Cloud does to a bean with configuration properties at each refresh. */
  private static void rebind(ApplicationContext context, String name) {
    Object bean = context.getBean(name);
    Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean);
    context.getAutowireCapableBeanFactory().destroyBean(target);
    context.getAutowireCapableBeanFactory().initializeBean(target, name);
  }

  @Configuration(proxyBeanMethods = false)
  static class Rebound {
    @Bean
    Plain early() {
      return new Plain();
    }

    @Bean
    Plain proxied() {
      return (Plain) new ProxyFactory(new Plain()).getProxy();
    }

    @Bean
    @Lazy
    Billing.Noting late() {
      return new Plain();
    }
  }

  @Test
  void aBeanThatIsInitializedAgainKeepsItsOneConsumer() {
    new Billing(Rebound.class)
        .run(context -> {
          List.of("early", "proxied", "late").forEach(name -> rebind(context, name));
          assertEquals(3, context.getBean(ListenerRegistry.class).consumers("billing").size());
        });
  }

  static class TwoQueues extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, queues = "q1", group = "billing", tags = "order.placed")
    void bill(String body) {
      seen().add("bill " + body);
    }

    @BowlineListener(topic = Billing.TOPIC, queues = "q2", group = "mail", tags = "order.shipped")
    void mail(String body) {
      seen().add("mail " + body);
    }
  }

  @Test
  void inMemoryTheTagsOfAListenerStandForTheBindingsOfItsQueue() {
    Billing billing = new Billing(TwoQueues.class);
    billing.run(_ -> {
      billing.handle(
          Billing.order("1").tag("order.placed"), Billing.order("2").tag("order.shipped"));
      Patience.until("mail is done", () -> billing.broker.unaccepted(Billing.TOPIC, "mail") == 0);
      assertEquals(Set.of("bill 1", "mail 2"), Set.copyOf(billing.seen()));
    });
  }

  static class Threads extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String body) {
      seen().add(Thread.currentThread().isVirtual());
    }
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void handlersUseVirtualThreadsIfBootDoes(boolean enabled) {
    Billing billing = new Billing(Threads.class).with("spring.threads.virtual.enabled=" + enabled);
    billing.run(_ -> assertEquals(List.of(enabled), billing.handle(Billing.order("one"))));
  }

  @Test
  void handlersUsePlatformThreadsByDefaultSoThatAThreadDumpShowsThem() {
    Billing billing = new Billing(Threads.class);
    billing.run(_ -> assertEquals(List.of(false), billing.handle(Billing.order("one"))));
  }

  @Configuration(proxyBeanMethods = false)
  static class BehindItsInterface {
    @Bean
    Object service() {
      return new Plain();
    }
  }

  @Test
  void underLazyInitializationAListenerRunsAlsoIfItsBeanMethodDeclaresAnotherType() {
    new Billing(AllLazy.class, BehindItsInterface.class)
        .run(context ->
            assertEquals(1, context.getBean(ListenerRegistry.class).consumers("billing").size()));
  }
}
