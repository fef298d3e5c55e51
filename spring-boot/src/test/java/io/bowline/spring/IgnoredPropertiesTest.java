// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.spring.ServiceHealthAggregator.HealthLevel;
import io.bowline.spring.ServiceHealthAggregator.HealthReport;
import io.bowline.spring.engine.listener.IgnoredPropertyWarnings;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** A setting takes effect, is named in a warning, or ends the start. */
final class IgnoredPropertiesTest {
  private final ConnectionLog log = new ConnectionLog();

  @AfterEach
  void stopListening() {
    log.close();
  }

  static class OwnBroker {
    @Bean
    Bowline own() {
      return Bowline.connect("memory://own-" + UUID.randomUUID());
    }
  }

  static class SecondBroker {
    @Bean
    Bowline second() {
      return Bowline.connect("memory://second-" + UUID.randomUUID());
    }
  }

  @Test
  void anOutboxWithoutABrokerIsDegraded() {
    new ApplicationContextRunner()
        .withConfiguration(Shop.boot("jdbc.DataSource", "jdbc.DataSourceTransactionManager"))
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class,
                BowlineJdbcAutoConfiguration.class,
                BowlineListenerAutoConfiguration.class,
                BowlineHealthAutoConfiguration.class))
        .withPropertyValues("bowline.source=shop", "bowline.outbox.name=trades")
        .run(context -> {
          HealthReport report =
              ServiceHealthAggregator.of(context.getBean(MessagingComponents.class));
          assertEquals(HealthLevel.DEGRADED, report.level());
          assertThat(String.valueOf(report.details().get("outbox"))).contains("bowline.address");
        });
  }

  @Test
  void anOwnBowlineGetsTheTopicsAndAWarningOfTheRest() {
    new Billing(OwnBroker.class)
        .with("spring.kafka.security.protocol=SSL", "bowline.properties.a.b=hunter2")
        .run(context ->
            assertEquals(
                List.of(Billing.TOPIC, Billing.DEAD),
                context.getBean(Bowline.class).admin().topics()));
    assertThat(log.warnings(IgnoredPropertyWarnings.class))
        .contains("[bowline.address, bowline.properties.a.b, spring.kafka.security.protocol]")
        .doesNotContain("hunter2");
  }

  @Test
  void anOwnBowlineInMemoryStartsWithoutAnAudit() {
    new Billing(OwnBroker.class).with("bowline.audit=enforce").run(_ -> {});
    assertThat(log.all()).contains("Nothing was audited");
  }

  @Test
  void topicsForSeveralBrokersAreRefused() {
    new Billing(OwnBroker.class, SecondBroker.class).isRefused("@Primary");
  }

  @Test
  void misspeltPropertiesAreNamedWithoutTheirValues() {
    Map<String, Object> variables =
        Map.of("BOWLINE_CONFIRM_TIMEOUT", "20s", "BOWLINE_SORCE", "hunter2");
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
        .withInitializer(context ->
            context
                .getEnvironment()
                .getPropertySources()
                .addLast(new SystemEnvironmentPropertySource("a-systemEnvironment", variables)))
        .withPropertyValues(
            "bowline.adress=hunter2",
            "bowline.connectTimeout=5s",
            "bowline.properties.linger.ms=5",
            "bowline.listener.concurrency=2",
            "bowline.topics[0].name=orders",
            "bowline.topics[0].groups=a,b",
            "bowline.topics[0].lane=2")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.warnings(IgnoredPropertyWarnings.class))
        .contains("bowline.adress", "bowline.sorce", "bowline.topics[0].lane", "there is no broker")
        .doesNotContain("hunter2", "timeout", "linger", "concurrency", "].name", "groups");
  }

  @Test
  void anAuditWithoutTopicsIsNamed() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(BowlineAutoConfiguration.class))
        .withPropertyValues("bowline.audit=enforce")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.warnings(IgnoredPropertyWarnings.class)).contains("bowline.audit");
  }

  @Test
  void aPropertyOfTheProductionBrokerDoesNotStopATestInMemory() {
    Billing billing = new Billing().with("bowline.properties.compression.type=lz4");
    billing.run(_ -> billing.send(Billing.order("1")));
    assertEquals(1, billing.broker.stored(Billing.TOPIC).size());
  }

  @Test
  void theSettingsOfBowlinesToolsAreNotCalledUnused() {
    new Billing()
        .with(
            "bowline.containers=false",
            "bowline.kafka.address=kafka://localhost",
            "bowline.container=false")
        .run(_ -> {});
    assertThat(log.warnings(IgnoredPropertyWarnings.class))
        .contains("bowline.container")
        .doesNotContain("containers", "kafka");
  }

  @Test
  void theVariablesOfTheTestkitAreNotCalledUnusedWithoutIt() {
    Map<String, Object> variables =
        Map.of("BOWLINE_POSTGRES_ADDRESS", "jdbc:postgresql:test", "BOWLINE_ADRESS", "memory://a");
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(BowlineAutoConfiguration.class))
        .withClassLoader(new FilteredClassLoader(Patience.class))
        .withPropertyValues("bowline.kafka.address=kafka://localhost")
        .withInitializer(context ->
            context
                .getEnvironment()
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("test-systemEnvironment", variables)))
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.warnings(IgnoredPropertyWarnings.class))
        .contains("bowline.adress", "bowline.kafka.address")
        .doesNotContain("postgres");
  }
}
