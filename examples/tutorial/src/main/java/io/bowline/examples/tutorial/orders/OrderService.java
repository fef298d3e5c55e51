// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.orders;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** Takes orders by HTTP, until it is stopped. */
@SpringBootApplication(proxyBeanMethods = false)
public final class OrderService {
  private OrderService() {}

  /** Starts the service with {@code application-orders.properties}. */
  public static void main(String[] arguments) {
    new SpringApplicationBuilder(OrderService.class).profiles("orders").run(arguments);
  }
}
