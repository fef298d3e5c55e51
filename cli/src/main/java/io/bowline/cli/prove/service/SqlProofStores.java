// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.InboxBatchHandler;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.outbox.OutboxStore;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/** The tables of one run: copies of Bowline's, and one with a row for each effect. Thread-safe. */
public final class SqlProofStores extends ProofStores {
  private static final Duration RETRY_STORE_DELAY = Duration.ofMillis(250);
  private static final int FETCH_SIZE = 10_000;
  private static final int NETWORK_TIMEOUT_MILLIS = 30_000;

  private final DataSource database;
  private final String tableNamePrefix;

  public SqlProofStores(DataSource database, String runId) {
    this.tableNamePrefix = "prove_" + runId + "_";
    this.database = TablePrefixProxy.of(database, tableNamePrefix);
  }

  @Override
  public String description() {
    return "tables that begin with " + tableNamePrefix;
  }

  @Override
  public String describeStoreKinds() {
    return "outbox, inbox, retry store, gap store";
  }

  @Override
  public String readServerVersion() throws SQLException {
    try (Connection connection = connect()) {
      DatabaseMetaData server = connection.getMetaData();
      return server.getDatabaseProductName() + " " + server.getDatabaseProductVersion();
    }
  }

  @Override
  public void create() throws SQLException {
    JdbcSchema.of(database).create();
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      DatabaseMetaData server = connection.getMetaData();
      String counted =
          server.getDatabaseProductName().equals("PostgreSQL")
              ? "generated always as identity"
              : "auto_increment";
      // The column of the message has no unique constraint, so that a second effect would show.
      statement.execute(
          "create table bowline_effect (id bigint "
              + counted
              + " primary key, message bigint not null)");
    }
  }

  @Override
  void withOutbox(BiConsumer<OutboxStore, OutboxAppender> sender) {
    try (HikariDataSource pool = createPool(6)) {
      JdbcOutbox outbox = JdbcOutbox.in(pool, OUTBOX_NAME);
      sender.accept(
          outbox,
          (messages, last) ->
              outbox.inTransaction(connection -> {
                setNetworkTimeout(connection);
                outbox.append(connection, messages);
                return last.call();
              }));
    }
  }

  @Override
  void withInbox(
      ConsumerBuilder consumer,
      String group,
      BatchHandler afterEffects,
      BiConsumer<Handler, BatchHandler> member) {
    try (HikariDataSource pool = createPool(ProofConsumer.CONCURRENCY + 4);
        JdbcInbox inbox = JdbcInbox.in(pool, group).open()) {
      InboxBatchHandler work =
          (messages, transaction) -> {
            addEffects(transaction, messages.stream().map(ProofConsumer::messageNumber).toList());
            afterEffects.handle(messages);
          };
      consumer
          .retryStore(JdbcRetryStore.in(pool), RETRY_STORE_DELAY)
          .gapStore(JdbcGapStore.in(pool));
      member.accept(
          inbox.handler((message, transaction) -> work.handle(List.of(message), transaction)),
          inbox.batchHandler(work));
    }
  }

  private HikariDataSource createPool(int connections) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(database);
    config.setMaximumPoolSize(connections);
    config.setMinimumIdle(1);
    config.setConnectionTimeout(5_000);
    return new HikariDataSource(config);
  }

  private static void addEffects(Connection transaction, List<Long> messages) throws SQLException {
    try (PreparedStatement insert =
        transaction.prepareStatement(
            "insert into bowline_effect (message) values (?)"
                + ", (?)".repeat(messages.size() - 1))) {
      for (int at = 0; at < messages.size(); at++) {
        insert.setLong(at + 1, messages.get(at));
      }
      insert.executeUpdate();
    }
  }

  @Override
  public void readEffects(AtomicLong lastReadPosition, LongConsumer messages) throws SQLException {
    forEachRow(
        "select id, message from bowline_effect where id > "
            + lastReadPosition.get()
            + " order by id",
        row -> {
          messages.accept(row.getLong(2));
          lastReadPosition.set(row.getLong(1));
        });
  }

  @Override
  public void readOutbox(LongConsumer messages) throws SQLException {
    forEachRow(
        "select message_id from bowline_outbox",
        row -> messages.accept(ProofWorkload.numberOfId(row.getString(1))));
  }

  @Override
  public void readRetries(LongConsumer messages) throws SQLException {
    forEachRow(
        "select whole_id from bowline_retry_message",
        row -> messages.accept(ProofWorkload.numberOfId(new String(row.getBytes(1), UTF_8))));
  }

  private interface RowReader {
    void read(ResultSet row) throws SQLException;
  }

  private void forEachRow(String query, RowReader reader) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      // Turns auto-commit off, since PostgreSQL's driver would otherwise load all rows at once.
      connection.setAutoCommit(false);
      statement.setFetchSize(FETCH_SIZE);
      try (ResultSet rows = statement.executeQuery(query)) {
        while (rows.next()) {
          reader.read(rows);
        }
      }
      connection.rollback();
    }
  }

  @Override
  public void drop() throws SQLException {
    Matcher tables =
        Pattern.compile("create table if not exists (bowline_\\w+)")
            .matcher(JdbcSchema.of(database).ddl());
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      while (tables.find()) {
        statement.execute("drop table if exists " + tableNamePrefix + tables.group(1));
      }
      statement.execute("drop table if exists " + tableNamePrefix + "bowline_effect");
    }
  }

  private Connection connect() throws SQLException {
    Connection connection = database.getConnection();
    setNetworkTimeout(connection);
    return connection;
  }

  private static void setNetworkTimeout(Connection connection) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
  }
}
