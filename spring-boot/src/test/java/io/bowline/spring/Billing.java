// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** A service with listeners on the topic orders, a broker of its own and no database. */
public final class Billing {
  public static final String TOPIC = "orders";
  public static final String GROUP = "billing";
  public static final String DEAD = "orders.dead";

  public final InMemoryBroker broker = InMemoryBroker.named("billing-" + UUID.randomUUID());
  private ApplicationContextRunner runner;
  private @Nullable ApplicationContext running;

  /** A bean that notes what its listeners get. */
  public static class Noting {
    private final List<Object> seen = new CopyOnWriteArrayList<>();

    public List<Object> seen() {
      return seen;
    }
  }

  public Billing(Class<?>... beans) {
    runner =
        new ApplicationContextRunner()
            .withConfiguration(
                AutoConfigurations.of(
                    BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
            .withConfiguration(Shop.boot("jackson.Jackson"))
            .withUserConfiguration(beans)
            .withPropertyValues(
                "bowline.address=" + broker.address(),
                "bowline.topics[0].name=" + TOPIC,
                "bowline.topics[0].groups=" + GROUP,
                "bowline.topics[0].dead-letters=" + DEAD);
  }

  public Billing with(String... properties) {
    runner = runner.withPropertyValues(properties);
    return this;
  }

  public void run(Consumer<ApplicationContext> test) {
    runner.run(context -> {
      if (context.getStartupFailure() != null) {
        throw new AssertionError("It did not start", context.getStartupFailure());
      }
      running = context;
      test.accept(context);
    });
  }

  /** Fails unless the start ends with an error that says this. */
  public void isRefused(String reason) {
    runner.run(context -> {
      StringBuilder said = new StringBuilder();
      for (Throwable one = context.getStartupFailure(); one != null; one = one.getCause()) {
        said.append(one.getMessage()).append('\n');
      }
      assertTrue(said.indexOf(reason) >= 0, "expected '" + reason + "' in: " + said);
    });
  }

  public static Message order(String text) {
    return Message.to(TOPIC).key("anna").text(text);
  }

  private ApplicationContext context() {
    return Optional.ofNullable(running).orElseThrow();
  }

  public void send(Message... messages) {
    try (ReliableProducer producer = context().getBean(Bowline.class).producer("test").open()) {
      Arrays.stream(messages).map(producer::send).toList().forEach(CompletableFuture::join);
    }
  }

  /** Sends, waits until all is acknowledged, and returns what the listeners have got so far. */
  public List<Object> handle(Message... messages) {
    send(messages);
    Patience.until("all is acknowledged", () -> unacknowledged() == 0);
    return seen();
  }

  public long unacknowledged() {
    return broker.unaccepted(TOPIC, GROUP);
  }

  public List<Object> seen() {
    return List.copyOf(context().getBean(Noting.class).seen());
  }

  /** Why each dead letter is one. */
  public List<String> deadLetters() {
    return broker.stored(DEAD).stream()
        .map(letter -> letter.headers().getOrDefault(DeadLetterHeaders.REASON, ""))
        .toList();
  }
}
