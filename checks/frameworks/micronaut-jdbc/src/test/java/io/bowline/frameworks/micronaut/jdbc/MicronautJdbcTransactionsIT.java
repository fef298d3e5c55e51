// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.micronaut.jdbc;

import io.bowline.frameworks.Surroundings;
import io.bowline.testkit.ManagedTransactionsConformance;
import io.bowline.testkit.Patience;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("long")
final class MicronautJdbcTransactionsIT extends ManagedTransactionsConformance {
  private final MicronautShop shop = new MicronautShop(new Surroundings());

  @AfterEach
  void close() {
    shop.close();
  }

  @Override
  protected DataSource database() {
    return shop.messaging().database;
  }

  @Override
  protected void run(Work work) throws Exception {
    shop.messaging().transactions.run(Patience.limit(), work::in);
  }

  @Override
  protected void insert(String effect) {
    shop.billing().lines.insertEffect(effect);
  }

  @Override
  protected void fail() {
    shop.billing().fail();
  }
}
