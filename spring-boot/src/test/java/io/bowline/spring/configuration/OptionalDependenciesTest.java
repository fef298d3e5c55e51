// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.child.ReducedClasspathRunner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** Unlike with Boot's FilteredClassLoader, the starter's own classes cannot see the jars either. */
final class OptionalDependenciesTest {
  /** Boot would configure these, which the other tests need. */
  private static final String OF_TESTS =
      "spring-orm|hibernate-|jakarta.validation|HikariCP|h2-"
          + "|spring-(boot-)?(kafka|rabbit|amqp)";

  private static final String JDBC = "spring-jdbc|spring-tx";
  private static final String ACTUATOR = "spring-boot-actuator|spring-boot-health";

  @EnableAutoConfiguration
  static class Shop implements UnaryOperator<String> {
    private final CompletableFuture<String> received = new CompletableFuture<>();

    @BowlineListener(topic = "orders", group = "billing", deadLetters = "dead")
    void on(String order) {
      received.complete(order);
    }

    @Override
    public String apply(String portedFrom) {
      SpringApplication application = new SpringApplication(Shop.class);
      application.setRegisterShutdownHook(false);
      try (ConfigurableApplicationContext context =
          application.run(
              "--bowline.address=memory://optional",
              "--bowline.ported=" + !portedFrom.isEmpty(),
              "--bowline.ported-from=" + portedFrom,
              "--bowline.topics[0].name=orders",
              "--bowline.topics[0].groups=billing",
              "--bowline.topics[0].dead-letters=dead",
              "--spring.application.name=shop")) {
        context.getBean(BowlineSender.class).send("orders", "7", "beans").join();
        return context
            .getBean(Shop.class)
            .received
            .orTimeout(Patience.limit().toSeconds(), TimeUnit.SECONDS)
            .join();
      }
    }
  }

  @Test
  void aServiceSendsAndReceivesWithoutAnyOptionalDependency() throws Exception {
    sendsAndReceivesWithout(
        String.join(
            "|",
            JDBC,
            ACTUATOR,
            "logback-|kotlin-|reactor-core|reactive-streams|jackson-",
            "bowline-codec-kafka"));
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        JDBC,
        "spring-jdbc",
        ACTUATOR,
        "reactor-core",
        "jackson-(core|databind)-2",
        "jackson-(core|databind)-3"
      })
  void aServiceSendsAndReceivesWithoutOneOfThem(String jars) throws Exception {
    sendsAndReceivesWithout(jars);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq"})
  void aPortedServiceNeedsNoneOfThemEither(String project) throws Exception {
    String jars = String.join("|", JDBC, ACTUATOR, OF_TESTS, "jackson-|bowline-codec-kafka");
    assertEquals("beans", ReducedClasspathRunner.run(jars, Shop.class, project));
  }

  private static void sendsAndReceivesWithout(String jars) throws Exception {
    assertEquals("beans", ReducedClasspathRunner.run(jars + "|" + OF_TESTS, Shop.class, ""));
  }
}
