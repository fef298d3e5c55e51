// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.spring.TransactionalOutbox;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Stores a trade, and the message that asks for its beans, in one transaction. */
@Service
public class TradeService {
  private final JdbcTemplate jdbc;
  private final TransactionalOutbox outbox;

  TradeService(JdbcTemplate jdbc, TransactionalOutbox outbox) {
    this.jdbc = jdbc;
    this.outbox = outbox;
  }

  /** Sells something for so many beans. */
  @Transactional
  public void buy(String user, int beans) {
    jdbc.update("insert into trade (buyer, beans) values (?, ?)", user, beans);
    outbox.append("beans.deduct", user, new Deduction(user, beans));
  }
}
