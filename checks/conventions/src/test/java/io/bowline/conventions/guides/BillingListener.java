// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import io.bowline.message.BowlineEvent;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.mongo.MongoAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** The Spring sample of {@code inbox.md}. */
@EnableAutoConfiguration
final class BillingListener {
  private final JdbcTemplate jdbc;

  BillingListener(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  static ConfigurableApplicationContext start(String broker, SampleDatabase database) {
    return application(BillingListener.class, broker, database).run();
  }

  static SpringApplicationBuilder application(
      Class<?> listener, String broker, SampleDatabase database) {
    return new SpringApplicationBuilder(listener)
        .bannerMode(Banner.Mode.OFF)
        .properties(
            "spring.application.name=billing",
            "bowline.address=" + broker,
            "bowline.connect-timeout=" + Patience.connect(),
            "spring.datasource.url=" + database.address(),
            "spring.datasource.hikari.minimum-idle=1",
            "spring.autoconfigure.exclude=" + MongoAutoConfiguration.class.getName());
  }

  @BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
  record OrderPlaced(String id, String customer, long cents) {}

  @BowlineListener(group = "billing", deadLetters = "orders.dead", inbox = true)
  public void bill(OrderPlaced order) {
    jdbc.update("insert into invoices values (?, ?)", order.id(), order.cents());
  }
}
