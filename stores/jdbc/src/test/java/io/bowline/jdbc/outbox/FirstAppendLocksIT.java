// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.message.Message;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first append of an outbox checks its rights on the table, which must lock nothing. */
final class FirstAppendLocksIT {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOpenFirstAppendHoldsUpNoOtherKey(boolean serverPrepares) throws Exception {
    String address = ((UrlDataSource) TestDatabases.MARIADB.empty()).url();
    DataSource database = new UrlDataSource(address + "&useServerPrepStmts=" + serverPrepares);
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop").keySequences("shop");

    try (DeferringTransaction first = new DeferringTransaction(database);
        DeferringTransaction second = new DeferringTransaction(database)) {
      outbox.append(first.connection, Message.to("orders").key("anna").text("1"));
      outbox.append(second.connection, Message.to("orders").key("ben").text("2"));
      second.commit();
      first.commit();
    }

    assertEquals(2, outbox.pending().rows());
  }
}
