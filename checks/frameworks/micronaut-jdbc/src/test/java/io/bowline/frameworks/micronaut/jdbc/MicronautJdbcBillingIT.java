// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jdbc;

import io.bowline.frameworks.BillingContract;
import io.bowline.frameworks.Shop;

final class MicronautJdbcBillingIT extends BillingContract {
  @Override
  protected Shop start() {
    return new MicronautShop(surroundings);
  }
}
