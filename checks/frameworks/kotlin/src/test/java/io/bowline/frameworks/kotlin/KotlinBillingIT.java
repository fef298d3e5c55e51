// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.kotlin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.frameworks.BillingContract;
import io.bowline.frameworks.Shop;
import io.bowline.frameworks.Surroundings;
import io.bowline.testkit.Patience;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

final class KotlinBillingIT extends BillingContract {
  @Override
  protected Shop start() {
    return new SpringShop(surroundings);
  }

  @Test
  void aSuspendingListenerIsRetriedWhenItFails() {
    try (SpringShop shop = new SpringShop(surroundings)) {
      shop.place("first");
      shop.place("second");

      List<String> calls = shop.context.getBean(Mailer.class).getCalls();
      Patience.until("the second order is confirmed", () -> calls.contains("second"));
      assertEquals(List.of("first", "first", "second"), calls);
    }
  }

  private static final class SpringShop implements Shop {
    private final ConfigurableApplicationContext context;

    SpringShop(Surroundings surroundings) {
      context =
          new SpringApplicationBuilder(KotlinShop.class)
              .initializers(starting ->
                  starting.getBeanFactory().registerSingleton("surroundings", surroundings))
              .properties(
                  "spring.application.name=shop",
                  "spring.datasource.url=" + surroundings.database(),
                  "bowline.address=" + surroundings.broker().address(),
                  "bowline.outbox.name=shop",
                  "bowline.create-topics=always",
                  "orders.topic=orders")
              .run();
    }

    @Override
    public void place(String order) {
      context.getBean(KotlinShop.class).place(order);
    }

    @Override
    public void close() {
      context.close();
    }
  }
}
