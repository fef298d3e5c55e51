// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.SqlSessionConformance;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** The kit for sessions passes a correct store, and catches each defect by the right test. */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class SqlSessionKitIT extends SqlSessionConformance {
  private static final String STATE = "aBorrowedConnectionGoesBackAsItCame";
  private static final String LIMIT = "anIdleLimitIsInForceAfterEachStatementOfATransaction";

  enum Defect {
    NONE(""),
    KEEPS_ISOLATION(STATE),
    KEEPS_MANUAL_COMMITS(STATE),
    KEEPS_IDLE_LIMIT(STATE),
    KEEPS_CONNECTION(STATE),
    SETS_NO_LIMIT(LIMIT),
    SETS_LIMIT_TOO_LATE(LIMIT),
    SETS_LIMIT_OF_AN_HOUR(LIMIT);

    private final String caughtBy;

    Defect(String caughtBy) {
      this.caughtBy = caughtBy;
    }
  }

  private final TestDatabases kind;
  private final List<Connection> kept = new ArrayList<>();
  private Defect defect = Defect.NONE;

  SqlSessionKitIT(TestDatabases kind) {
    this.kind = kind;
  }

  /** Without a pool, so that no other test gets a spoiled session. */
  @Override
  protected DataSource database() {
    return kind.source();
  }

  @Override
  protected void use(DataSource database) throws SQLException {
    if (defect == Defect.KEEPS_CONNECTION) {
      kept.add(database.getConnection());
    }
    try (Connection connection = database.getConnection();
        Statement settings = connection.createStatement();
        PreparedStatement work = connection.prepareStatement("select 1")) {
      if (defect == Defect.KEEPS_ISOLATION) {
        connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
      }
      connection.setAutoCommit(false);
      if (defect == Defect.SETS_LIMIT_TOO_LATE) {
        work.execute();
      }
      if (defect != Defect.SETS_NO_LIMIT) {
        settings.execute(limit(defect == Defect.SETS_LIMIT_OF_AN_HOUR ? 3600 : 30));
      }
      work.execute();
      connection.commit();
      if (kind != TestDatabases.POSTGRESQL && defect != Defect.KEEPS_IDLE_LIMIT) {
        settings.execute("set wait_timeout = default");
      }
      connection.setAutoCommit(defect != Defect.KEEPS_MANUAL_COMMITS);
    }
  }

  private String limit(int seconds) {
    return kind == TestDatabases.POSTGRESQL
        ? "set %s idle_in_transaction_session_timeout = '%ds'"
            .formatted(defect == Defect.KEEPS_IDLE_LIMIT ? "session" : "local", seconds)
        : "set wait_timeout = " + seconds;
  }

  @AfterEach
  void closeKeptConnections() throws SQLException {
    for (Connection connection : kept) {
      connection.close();
    }
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void aBrokenStoreIsCaught(Defect broken) throws NoSuchMethodException {
    defect = broken;
    Method test = SqlSessionConformance.class.getDeclaredMethod(broken.caughtBy);
    assertThrows(AssertionError.class, () -> ReflectionSupport.invokeMethod(test, this));
  }
}
