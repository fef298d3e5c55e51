// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import io.bowline.frameworks.Surroundings;
import io.bowline.testkit.ManagedTransactionsConformance;
import io.bowline.testkit.Patience;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("long")
final class JdbiTransactionsIT extends ManagedTransactionsConformance {
  private final JdbiShop shop = new JdbiShop(new Surroundings());

  @AfterEach
  void close() {
    shop.close();
  }

  @Override
  protected DataSource database() {
    return shop.dataSource;
  }

  @Override
  protected void run(Work work) throws Exception {
    shop.transactions.run(Patience.limit(), work::in);
  }

  @Override
  protected void insert(String effect) {
    shop.jdbi.useTransaction(
        handle -> handle.execute("insert into bowline_kit_effect values (?)", effect));
  }

  @Override
  protected void fail() {
    shop.jdbi.useTransaction(handle -> {
      throw new IllegalStateException("planned");
    });
  }
}
