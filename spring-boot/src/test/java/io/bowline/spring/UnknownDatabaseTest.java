// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A service whose database has no dialect, and services with an outbox store of their own. */
final class UnknownDatabaseTest {
  private static final String OUTBOX = "bowline.outbox.name=shop";

  record WithInbox() {
    @BowlineListener(topic = "orders", group = "billing", inbox = true)
    void bill(String order) {}
  }

  static class Wrapping {
    @Bean
    @Primary
    OutboxStore wrapper(JdbcOutbox ofStarter) {
      return (OutboxStore) new ProxyFactory(ofStarter).getProxy();
    }
  }

  static class WrappingByAlias {
    @Bean({"wrapper", "outbox"})
    OutboxStore wrapper(JdbcOutbox ofStarter) {
      return (OutboxStore) new ProxyFactory(ofStarter).getProxy();
    }
  }

  private final DataSource database =
      (DataSource) renameProduct(new DriverManagerDataSource("jdbc:h2:mem:"));
  private final InMemoryBroker broker = InMemoryBroker.named("unknown-" + UUID.randomUUID());
  private final ApplicationContextRunner service =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  BowlineAutoConfiguration.class,
                  BowlineJdbcAutoConfiguration.class,
                  BowlineListenerAutoConfiguration.class))
          .withBean(DataSource.class, () -> database)
          .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database))
          .withPropertyValues(
              "bowline.source=shop",
              "bowline.address=" + broker.address(),
              "bowline.topics[0].name=orders");

  private static Object renameProduct(Object jdbcObject) {
    MethodInterceptor renaming =
        call ->
            switch (call.getMethod().getName()) {
              case "getConnection", "getMetaData" ->
                  renameProduct(Objects.requireNonNull(call.proceed()));
              case "getDatabaseProductName" -> "Oracle";
              case "getURL" -> "jdbc:oracle:shop";
              case "isWrapperFor" -> false;
              default -> call.proceed();
            };
    ProxyFactory proxy = new ProxyFactory(jdbcObject);
    proxy.addAdvice(renaming);
    return proxy.getProxy();
  }

  @Test
  void onlyAnOutboxOrAnInboxEndsTheStart() {
    service.run(context -> assertThat(context).hasNotFailed());
    for (var refused :
        List.of(service.withPropertyValues(OUTBOX), service.withBean(WithInbox.class))) {
      refused.run(context ->
          assertThat(context)
              .getFailure()
              .rootCause()
              .hasMessageContainingAll("Oracle", "other-databases.md"));
    }
  }

  @ParameterizedTest
  @CsvSource({"own, false", "own, true", "outbox, false"})
  void anOwnStoreGetsTheRelay(String beanName, boolean primary) {
    InMemoryOutboxStore own = new InMemoryOutboxStore("own");
    service
        .withPropertyValues(OUTBOX)
        .withBean(beanName, OutboxStore.class, () -> own, bean -> bean.setPrimary(primary))
        .run(context -> {
          assertThat(context).hasNotFailed();
          assertThat(context.getBean(AdditionalRelay.class).relay()).isEmpty();
          own.append(List.of(Message.to("orders").id("1")));
          Patience.until("it is sent", () -> !broker.stored("orders").isEmpty());
        });
  }

  @ParameterizedTest
  @ValueSource(classes = {Wrapping.class, WrappingByAlias.class})
  void theStoreOfTheRelayCanWrapThatOfTheStarter(Class<?> wrapping) {
    Shop shop = new Shop(false).with(wrapping);
    shop.run(context -> {
      context
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(
              _ -> context.getBean(TransactionalOutbox.class).append(Message.to(Shop.TOPIC)));
      Patience.until("it is sent", () -> !shop.broker.stored(Shop.TOPIC).isEmpty());
    });
  }
}
