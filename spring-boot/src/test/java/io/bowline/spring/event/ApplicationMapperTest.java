// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.engine.codec.ValueMessageConverter;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** The class path of Boot 3 has both generations of Jackson here, and no spring-web. */
final class ApplicationMapperTest {
  private static final String JACKSON_2 = "com.fasterxml.jackson.databind";

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class));

  record Order(String customerName) {}

  record Delivery(Date dueAt, @Nullable String note) {}

  static class Orders extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Order order) {
      seen().add(order);
    }
  }

  @Test
  void bootsSettingsApplyToReadingAndWriting() {
    Billing billing =
        new Billing(Orders.class)
            .with(
                "spring.jackson.property-naming-strategy=SNAKE_CASE",
                "spring.jackson.default-property-inclusion=non_null",
                "spring.jackson.deserialization.fail-on-unknown-properties=true",
                "spring.jackson.date-format=yyyy-MM-dd HH:mm",
                "spring.jackson.time-zone=Asia/Tokyo");
    billing.run(context -> {
      assertEquals(
          List.of(new Order("anna")),
          billing.handle(
              Billing.order("{\"customer_name\":\"anna\"}"),
              Billing.order("{\"customer_name\":\"ben\",\"unknown\":1}")));
      Date due = Date.from(Instant.parse("2026-03-04T10:00:00Z"));
      assertEquals("{\"due_at\":\"2026-03-04 19:00\"}", json(context, new Delivery(due, null)));
    });
  }

  @Test
  void aMapperOfJackson3IsUsedAlsoBesideJackson2() {
    runner
        .withBean(JsonMapper.class, ApplicationMapperTest::snakeCase)
        .run(context -> assertEquals("{\"customer_name\":\"a\"}", json(context, new Order("a"))));
  }

  @Test
  void noneOfSeveralMappersIsGuessed() {
    ApplicationContextRunner one = runner.withBean("one", JsonMapper.class, JsonMapper::new);
    one.withBean("two", JsonMapper.class, ApplicationMapperTest::snakeCase)
        .run(context -> isRefused(context, "@Primary"));
    one.withBean("two", JsonMapper.class, ApplicationMapperTest::snakeCase, b -> b.setPrimary(true))
        .run(context -> assertEquals("{\"customer_name\":\"a\"}", json(context, new Order("a"))));
  }

  @Test
  void jackson3WithoutBootsModuleWorksUnlessSettingsWouldBeIgnored() {
    ApplicationContextRunner plain = runner.withClassLoader(new FilteredClassLoader(JACKSON_2));
    plain.run(context -> assertEquals("{\"customerName\":\"a\"}", json(context, new Order("a"))));
    plain
        .withPropertyValues("spring.jackson.property-naming-strategy=SNAKE_CASE")
        .run(context -> isRefused(context, "add spring-boot-starter-jackson"));
  }

  @Test
  void aMissingDependencyIsNamed() {
    runner
        .withClassLoader(new FilteredClassLoader(JACKSON_2, "tools.jackson"))
        .run(context -> isRefused(context, "add spring-boot-starter-jackson"));
    runner
        .withClassLoader(new FilteredClassLoader("io.bowline.codec.jackson"))
        .withBean(JsonMapper.class, ApplicationMapperTest::snakeCase)
        .run(context -> isRefused(context, "bowline-codec-jackson"));
  }

  private static JsonMapper snakeCase() {
    return JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();
  }

  private static String json(ApplicationContext context, Object value) {
    return new String(
        context
            .getBean(ValueMessageConverter.class)
            .withSerializedBody(Message.to("orders"), value)
            .body(),
        UTF_8);
  }

  private static void isRefused(ApplicationContext context, String advice) {
    Exception refused =
        assertThrows(IllegalStateException.class, () -> json(context, new Order("a")));
    assertTrue(refused.toString().contains(advice), refused::toString);
  }
}
