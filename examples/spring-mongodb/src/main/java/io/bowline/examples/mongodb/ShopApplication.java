// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.mongodb;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;

/** Places one order, and bills it. */
@SpringBootApplication
public class ShopApplication {
  /** Runs until it is stopped. The arguments are Spring properties. */
  public static void main(String[] args) {
    ConfigurableApplicationContext context = SpringApplication.run(ShopApplication.class, args);
    context
        .getBean(Shop.class)
        .place(new Shop.Order("order-" + System.currentTimeMillis(), "alice"));
  }

  /** Without this bean, Spring Data has no transactions. */
  @Bean
  MongoTransactionManager transactionManager(MongoDatabaseFactory database) {
    return new MongoTransactionManager(database);
  }
}
