// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jpa;

import io.bowline.frameworks.BillingContract;
import io.bowline.frameworks.Shop;

final class MicronautJpaBillingIT extends BillingContract {
  @Override
  protected Shop start() {
    return new MicronautShop(surroundings);
  }
}
