// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.spring.BowlineJdbcAutoConfiguration;
import io.bowline.spring.Shop;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A data source behind a scoped proxy, as {@code @RefreshScope} creates one. */
final class ScopedDataSourceTest {
  static class Scoped {
    @Bean
    @Scope(proxyMode = ScopedProxyMode.INTERFACES)
    DataSource pool(@Value("${spring.datasource.url}") String url) {
      return new DriverManagerDataSource(url);
    }
  }

  static class Wrapped extends Scoped {
    @Bean
    @Primary
    DataSource steady(@Qualifier("pool") DataSource pool) {
      return new DelegatingDataSource(pool);
    }
  }

  private static long countWarnings(Class<?> configuration) {
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    Logger log = (Logger) LoggerFactory.getLogger(BowlineJdbcAutoConfiguration.class);
    logged.start();
    log.addAppender(logged);
    try {
      new Shop(false).with(configuration).run(context -> {});
    } finally {
      log.detachAppender(logged);
    }
    return logged.list.stream().filter(one -> one.getMessage().contains("@RefreshScope")).count();
  }

  @Test
  void theStartWarnsUnlessADelegatingDataSourceWrapsIt() {
    assertEquals(1, countWarnings(Scoped.class));
    assertEquals(0, countWarnings(Wrapped.class));
  }
}
