// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.testkit.Patience;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Positive;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;
import reactor.core.publisher.Mono;

/** What a listener method can take and return. */
final class ListenerParametersTest {
  record Order(@Positive int beans) {}

  static class WithHeaders extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(
        @Header("tenant") String tenant,
        @Header(name = "priority", defaultValue = "3") int priority,
        @Header("id") Optional<String> id,
        @Header(BowlineListener.KEY) String key,
        @Headers Map<String, Object> all,
        String body) {
      seen().add(List.of(tenant, priority, id, key, all.containsKey("tenant"), body));
    }
  }

  @Test
  void headersAndTheKeyArePassedAndConverted() {
    Billing billing = new Billing(WithHeaders.class);
    billing.run(_ ->
        assertEquals(
            List.of(
                List.of("north", 3, Optional.empty(), "anna", true, "one"),
                List.of("south", 9, Optional.of("42"), "anna", true, "")),
            billing.handle(
                Billing.order("one").header("tenant", "north"),
                Billing.order("")
                    .headers(
                        Map.of(
                            "tenant",
                            "south",
                            "priority",
                            "9",
                            "id",
                            "42",
                            BowlineListener.KEY,
                            "forged")))));
  }

  @Test
  void aMissingOrWrongHeaderIsDeadLetteredAtOnceWithoutItsValue() {
    Billing billing = new Billing(WithHeaders.class).with("bowline.listener.retry.backoff=1h");
    billing.run(_ -> {
      billing.handle(
          Billing.order("one"),
          Billing.order("two").header("tenant", "t").header("priority", "secret"));
      String reasons = billing.deadLetters().toString();
      assertTrue(reasons.contains("lacks the header tenant"), reasons);
      assertTrue(reasons.contains("has no int in header priority"), reasons);
      assertFalse(reasons.contains("secret"), reasons);
    });
  }

  static class WithMessage extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(org.springframework.messaging.Message<Order> message) {
      seen().add(List.of(message.getPayload(), String.valueOf(message.getHeaders().get("tenant"))));
    }
  }

  @Test
  void aMessageOfSpringHasTheValueAndTheHeaders() {
    Billing billing = new Billing(WithMessage.class);
    billing.run(_ ->
        assertEquals(
            List.of(List.of(new Order(5), "north")),
            billing.handle(Billing.order("{\"beans\":5}").header("tenant", "north"))));
  }

  static class WithValid extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(@Payload @Valid List<Order> orders) {
      seen().addAll(orders);
    }
  }

  @Test
  void aValueThatIsNotValidIsDeadLetteredAloneAndWithoutItsContent() {
    Billing billing = new Billing(WithValid.class, LocalValidatorFactoryBean.class);
    billing.run(_ -> {
      assertEquals(
          List.of(new Order(1), new Order(2)),
          billing.handle(
              Billing.order("{\"beans\":1}"),
              Billing.order("{\"beans\":-77777}"),
              Billing.order("{\"beans\":2}")));
      String reasons = billing.deadLetters().toString();
      assertTrue(
          reasons.contains("[beans violates Positive]") && !reasons.contains("-77777"), reasons);
    });
  }

  abstract static class Generic<T> extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(@Payload(required = false) @Nullable T value) {
      seen().add(Optional.ofNullable(value));
    }
  }

  static class Inherited extends Generic<Order> {}

  @Test
  void aTypeVariableIsResolvedByTheClassOfTheBeanAndAnEmptyBodyMayBeNull() {
    Billing billing = new Billing(Inherited.class);
    billing.run(_ ->
        assertEquals(
            List.of(Optional.of(new Order(5)), Optional.empty()),
            billing.handle(Billing.order("{\"beans\":5}"), Billing.order(""))));
  }

  record Tenant(String name) {}

  static class Tenants implements HandlerMethodArgumentResolver {
    @Override
    public boolean supportsParameter(MethodParameter parameter) {
      return parameter.getParameterType() == Tenant.class;
    }

    @Override
    public Object resolveArgument(
        MethodParameter parameter, org.springframework.messaging.Message<?> message) {
      return new Tenant(String.valueOf(message.getHeaders().get("tenant")));
    }
  }

  static class WithTenant extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Tenant tenant, String body) {
      seen().add(tenant);
    }
  }

  @Test
  void resolversOfTheApplicationAreUsed() {
    Billing billing = new Billing(WithTenant.class, Tenants.class);
    billing.run(_ ->
        assertEquals(
            List.of(new Tenant("north")),
            billing.handle(Billing.order("x").header("tenant", "north"))));
  }

  static class WithFuture extends Billing.Noting {
    final List<CompletableFuture<Void>> stages = new CopyOnWriteArrayList<>();

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    CompletionStage<Void> on(String body) {
      CompletableFuture<Void> stage = new CompletableFuture<>();
      stages.add(stage);
      return stage;
    }
  }

  @Test
  void aMessageIsAcknowledgedWhenItsStageSucceeds() {
    Billing billing = new Billing(WithFuture.class);
    billing.run(context -> {
      List<CompletableFuture<Void>> stages = context.getBean(WithFuture.class).stages;
      billing.send(Billing.order("one"));
      Patience.until("it is called", () -> stages.size() == 1);
      stages.get(0).completeExceptionally(new IllegalStateException("fails once"));
      Patience.until("it is called again", () -> stages.size() == 2);
      assertEquals(1, billing.unacknowledged());
      stages.get(1).complete(null);
      Patience.until("it is acknowledged", () -> billing.unacknowledged() == 0);
    });
  }

  static class WithMono extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    Mono<Void> on(Received message) {
      return Mono.fromRunnable(() -> seen().add(message.attempt()))
          .then(
              message.attempt() == 1
                  ? Mono.error(new IllegalStateException("fails once"))
                  : Mono.empty());
    }
  }

  @EnableAsync(proxyTargetClass = true)
  static class Executors {}

  static class WithAsyncFuture extends Billing.Noting {
    @Async
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    public CompletableFuture<Void> on(Received message) {
      seen().add(message.attempt());
      if (message.attempt() == 1) {
        throw new IllegalStateException("fails once");
      }
      return CompletableFuture.completedFuture(null);
    }
  }

  @Test
  void theFailureOfAMonoOrOfAnAsyncFutureIsRetried() {
    for (Class<?> listener : List.of(WithMono.class, WithAsyncFuture.class)) {
      Billing billing = new Billing(Executors.class, listener);
      billing.run(_ -> assertEquals(List.of(1, 2), billing.handle(Billing.order("one"))));
    }
  }

  static class AsyncVoid {
    @Async
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    public void on(String body) {}
  }

  static class StageInInbox {
    @BowlineListener(
        topic = Billing.TOPIC,
        group = Billing.GROUP,
        deadLetters = Billing.DEAD,
        inbox = true)
    CompletionStage<Void> on(String body) {
      return new CompletableFuture<>();
    }
  }

  static class Replies {
    @SendTo("replies")
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(String body) {}
  }

  static class KafkaHeader {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(@Header("kafka_consumer") Object consumer) {}
  }

  static class KafkaRecord {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(ConsumerRecord<String, String> record) {}
  }

  static class HeaderOfBatch {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(List<String> bodies, @Header("tenant") List<String> tenants) {}
  }

  static class OneAcrossKeys {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, acrossKeys = true)
    void on(String body) {}
  }

  static class Unresolved<T> extends Generic<T> {}

  static Stream<Arguments> mistakes() {
    return Stream.of(
        Arguments.of(AsyncVoid.class, "remove @Async"),
        Arguments.of(StageInInbox.class, "must not be asynchronous"),
        Arguments.of(Replies.class, "@SendTo is not supported"),
        Arguments.of(KafkaHeader.class, "no message has the @Header kafka_consumer"),
        Arguments.of(KafkaRecord.class, "cannot give it a org.apache.kafka"),
        Arguments.of(HeaderOfBatch.class, "from a List<Received>"),
        Arguments.of(OneAcrossKeys.class, "acrossKeys = true, but takes one message"),
        Arguments.of(Unresolved.class, "the type of its value is not known"),
        Arguments.of(WithValid.class, "add spring-boot-starter-validation"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void anIgnoredOrUnsafeDeclarationFailsTheStart(Class<?> listener, String advice) {
    new Billing(listener).isRefused(advice);
  }

  @Test
  void aListenerAndItsValueAreRegisteredForNativeImages() {
    RuntimeHints hints = new RuntimeHints();
    new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, WithValid.class);
    assertNotNull(hints.reflection().getTypeHint(WithValid.class));
    assertNotNull(hints.reflection().getTypeHint(Order.class));
  }

  static class WithValidElement extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(List<org.springframework.messaging.Message<@Valid Order>> orders) {
      orders.forEach(order -> seen().add(order.getPayload()));
    }
  }

  @Test
  void validOnATypeArgumentIsApplied() {
    Billing billing = new Billing(WithValidElement.class, LocalValidatorFactoryBean.class);
    billing.run(_ -> assertEquals(List.of(), billing.handle(Billing.order("{\"beans\":-1}"))));
  }

  static class WithValidArray extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(@Valid Order[] orders) {
      seen().add(orders.length);
    }
  }

  static class WithValidArrayInMessage extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(org.springframework.messaging.Message<@Valid Order[]> orders) {
      seen().add(orders.getPayload().length);
    }
  }

  static class WithValidSet extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(java.util.Set<@Valid Order> orders) {
      seen().add(orders.size());
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {WithValidArray.class, WithValidArrayInMessage.class, WithValidSet.class})
  void eachElementOfAValueIsValidated(Class<?> listener) {
    Billing billing = new Billing(listener, LocalValidatorFactoryBean.class);
    billing.run(_ -> {
      assertEquals(
          List.of(2),
          billing.handle(
              Billing.order("[{\"beans\":1},{\"beans\":-1},{\"beans\":2}]"),
              Billing.order("[{\"beans\":1},null]")));
      String reasons = billing.deadLetters().toString();
      assertTrue(reasons.contains("].beans violates Positive]"), reasons);
    });
  }

  @ParameterizedTest
  @ValueSource(classes = {WithValidArrayInMessage.class, WithValidSet.class})
  void validOnElementsWithoutAValidatorIsLoggedAndTheListenerWorks(Class<?> listener) {
    Billing billing = new Billing(listener);
    try (ConnectionLog log = new ConnectionLog()) {
      billing.run(_ -> assertEquals(List.of(1), billing.handle(Billing.order("[{\"beans\":-1}]"))));
      List<String> warnings = log.warnings();
      assertEquals(
          1,
          warnings.stream().filter(one -> one.contains("spring-boot-starter-validation")).count(),
          warnings::toString);
    }
  }

  static class Final extends WithAsyncFuture {
    @BowlineListener(topic = Billing.TOPIC, group = "other")
    final void other(String body) {}
  }

  @Test
  void aFinalMethodOfAProxiedBeanEndsTheStart() {
    new Billing(Executors.class, Final.class).isRefused("remove final");
  }

  interface Port<T> {
    CompletableFuture<Void> on(T value);
  }

  @EnableAsync
  static class JdkProxies {}

  static class Adapter implements Port<Order> {
    private final Billing.Noting noting;

    Adapter(Billing.Noting noting) {
      this.noting = noting;
    }

    @Override
    @Async
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    public CompletableFuture<Void> on(Order value) {
      noting.seen().add(value);
      return CompletableFuture.completedFuture(null);
    }
  }

  @Test
  void aMethodOfAGenericInterfaceIsCalledThroughAJdkProxy() {
    Billing billing = new Billing(JdkProxies.class, Billing.Noting.class, Adapter.class);
    billing.run(
        _ -> assertEquals(List.of(new Order(5)), billing.handle(Billing.order("{\"beans\":5}"))));
  }
}
