// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import io.bowline.frameworks.BillingContract;
import io.bowline.frameworks.Shop;

final class JdbiBillingIT extends BillingContract {
  @Override
  protected Shop start() {
    return new JdbiShop(surroundings);
  }
}
