// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BowlineProperties;
import io.bowline.spring.ConnectionLog;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.SpringVersion;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

/** Cached test contexts that have the address of the same real broker, which none connects to. */
final class SharedBrokerWarningTest {
  @EnableConfigurationProperties(BowlineProperties.class)
  static class Service {
    @Bean
    DisposableBean access(BowlineProperties settings, ApplicationContext context) {
      return BrokerAccessSettings.of(settings, context).orElseThrow().cleanUpAfterClose()::run;
    }
  }

  @ContextConfiguration(classes = Service.class)
  @TestPropertySource(properties = "bowline.address=rabbitmq://shop:hunter2@localhost/cached")
  static class First {}

  @TestPropertySource(properties = "another=context")
  static class Second extends First {}

  @Test
  void aContextWarnsOnlyWhileAnotherOneStillRuns() {
    TestContext first = new TestContextManager(First.class).getTestContext();
    TestContext second = new TestContextManager(Second.class).getTestContext();
    try (ConnectionLog log = new ConnectionLog()) {
      first.getApplicationContext();
      first.markApplicationContextDirty(null);
      second.getApplicationContext();
      assertThat(log.all()).doesNotContain("@DirtiesContext");
      first.getApplicationContext();
      assertEquals(
          Objects.requireNonNull(SpringVersion.getVersion()).startsWith("6"),
          log.all().contains("@DirtiesContext"));
      assertThat(log.all()).doesNotContain("hunter2");
    } finally {
      first.markApplicationContextDirty(null);
      second.markApplicationContextDirty(null);
    }
  }
}
