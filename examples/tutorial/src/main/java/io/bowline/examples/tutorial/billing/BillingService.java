// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial.billing;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** Charges customers for their orders, until it is stopped. */
@SpringBootApplication(proxyBeanMethods = false)
public final class BillingService {
  private BillingService() {}

  /** Starts the service with {@code application-billing.properties}. */
  public static void main(String[] arguments) {
    new SpringApplicationBuilder(BillingService.class).profiles("billing").run(arguments);
  }
}
