// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jpa;

import io.bowline.frameworks.Shop;
import io.bowline.frameworks.Surroundings;
import io.micronaut.context.ApplicationContext;
import java.sql.SQLException;
import java.util.Map;

final class MicronautShop implements Shop {
  private final ApplicationContext context;

  MicronautShop(Surroundings surroundings) {
    context =
        ApplicationContext.builder()
            .deduceEnvironment(false)
            .singletons(surroundings)
            .properties(
                Map.of(
                    "datasources.default.url",
                    surroundings.database(),
                    "datasources.default.driver-class-name",
                    "org.postgresql.Driver",
                    "jpa.default.entity-scan.packages",
                    MicronautShop.class.getPackageName()))
            .start();
  }

  MessagingBean messaging() {
    return context.getBean(MessagingBean.class);
  }

  Billing billing() {
    return context.getBean(Billing.class);
  }

  @Override
  public void place(String order) throws SQLException {
    context.getBean(Orders.class).place(order);
  }

  @Override
  public void close() {
    context.close();
  }
}
