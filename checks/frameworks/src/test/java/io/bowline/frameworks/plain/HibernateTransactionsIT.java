// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import io.bowline.frameworks.Surroundings;
import io.bowline.testkit.ManagedTransactionsConformance;
import io.bowline.testkit.Patience;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("long")
final class HibernateTransactionsIT extends ManagedTransactionsConformance {
  private final HibernateShop shop = new HibernateShop(new Surroundings());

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
    shop.sessions
        .getCurrentSession()
        .createNativeMutationQuery("insert into bowline_kit_effect values (?1)")
        .setParameter(1, effect)
        .executeUpdate();
  }

  @Override
  protected void fail() {
    shop.sessions.getCurrentSession().createNativeMutationQuery("no statement").executeUpdate();
  }
}
