// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** MySQL's driver can be set to omit a rollback if it believes that no transaction is open. */
final class MysqlDriverRollbackIT {
  @Test
  void aFailedHandlerIsRolledBackWithUseLocalTransactionState() throws SQLException {
    String address =
        TestDatabases.MARIADB
            .server()
            .address()
            .replace("jdbc:mariadb:", "jdbc:mysql:")
            .replace("sslMode=disable", "sslMode=DISABLED");
    InboxFixture beans =
        new InboxFixture(
            new UrlDataSource(
                address + "&useLocalSessionState=true&useLocalTransactionState=true"));
    try (JdbcInbox inbox = JdbcInbox.in(beans.database, "billing").open()) {
      Handler failing =
          inbox.handler(
              (message, connection) -> {
                beans.deduct(message, connection);
                throw new IllegalStateException("the handler fails");
              });

      assertThrows(IllegalStateException.class, () -> failing.handle(beans.message("m-1")));

      assertEquals(0, beans.effects("m-1"));
      assertEquals(0, beans.remembered());
    }
  }
}
