// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;

/**
 * Takes orders by HTTP, and bills each of them once. Start it with the profile of its broker:
 * {@code kafka}, {@code rabbitmq} or {@code rocketmq}. The profile {@code demo} needs no servers.
 */
@SpringBootApplication(proxyBeanMethods = false)
public final class BeanShop {
  private BeanShop() {}

  /** Starts the service, and passes the arguments to Spring. */
  public static void main(String[] arguments) {
    SpringApplication.run(BeanShop.class, arguments);
  }

  @Bean
  @Profile("demo")
  static CommandLineRunner firstOrders(Orders orders) {
    return _ -> {
      for (int order = 1; order <= 5; order++) {
        orders.place("anna", "espresso");
      }
    };
  }
}
