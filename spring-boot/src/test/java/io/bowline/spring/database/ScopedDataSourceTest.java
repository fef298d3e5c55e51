// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.spring.Shop;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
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

  @Test
  void theStartFailsUnlessADelegatingDataSourceWrapsIt() {
    assertThatThrownBy(() -> new Shop(false).with(Scoped.class).run(_ -> {}))
        .hasStackTraceContaining("@RefreshScope");
    new Shop(false).with(Wrapped.class).run(_ -> {});
  }
}
