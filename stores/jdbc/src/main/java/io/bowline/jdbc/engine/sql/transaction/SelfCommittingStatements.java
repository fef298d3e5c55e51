// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.SelfCommit;
import io.bowline.jdbc.engine.sql.statement.RowReader;
import io.bowline.jdbc.engine.sql.statement.SetupStatement;
import io.bowline.jdbc.engine.sql.transaction.Transaction.ResultReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Statements that are each a transaction of one round trip. For one thread. */
public final class SelfCommittingStatements implements SingleRowStatements {
  private final Connection connection;
  private final Dialect dialect;
  private final SelfCommit syntax;
  private final List<SetupStatement> setup;

  /**
   * @param connection in the mode that {@link SelfCommit#usesAutoCommit} names
   */
  public SelfCommittingStatements(Connection connection, Dialect dialect, SelfCommit syntax) {
    this.connection = connection;
    this.dialect = dialect;
    this.syntax = syntax;
    this.setup = new ArrayList<>(syntax.setup());
  }

  @Override
  public Dialect dialect() {
    return dialect;
  }

  @Override
  public int update(String sql, Object... values) throws SQLException {
    return run(syntax.update().apply(sql), values, Statement::getUpdateCount);
  }

  @Override
  public boolean insertIfAbsent(String insert, Object... values) throws SQLException {
    try {
      return update(dialect.ignoringDuplicates(insert), values) > 0;
    } catch (SQLException failure) {
      if (dialect.errors().isDuplicateKey(failure)) {
        return false;
      }
      throw failure;
    }
  }

  @Override
  public <T> Optional<T> queryFirst(String query, RowReader<T> reader, Object... values)
      throws SQLException {
    return run(
        syntax.query().apply(query),
        values,
        executed -> {
          try (ResultSet row = executed.getResultSet()) {
            return row.next() ? Optional.of(reader.read(row)) : Optional.empty();
          }
        });
  }

  @Override
  public void requireDurableCommit() {
    dialect.transactionControl().durableCommitStatement().ifPresent(setup::add);
  }

  private <T> T run(String sql, Object[] values, ResultReader<T> resultReader) throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement(SetupStatement.join(setup, sql))) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, dialect.toDriverValue(values[i]));
      }
      statement.setFetchSize(0); // the commit would close a cursor
      statement.execute();
      for (int i = 0; i < setup.size(); i++) {
        statement.getMoreResults();
      }
      return resultReader.readFrom(statement);
    } catch (SQLException failure) {
      throw QuotedValues.removeFrom(failure);
    }
  }
}
