// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.examples.beans.BeanService;
import io.bowline.examples.beans.TradeService;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** The shop's database, in a new PostgreSQL database: places trades, and checks their effects. */
final class ShopLedger implements AutoCloseable {
  private static final int INITIAL_BEANS = 1_000_000;
  private static final int BEANS_PER_TRADE = 100;

  final String address;
  private final HikariDataSource database;
  private final TradeService trades;
  private final BeanService beans;
  private int placed;

  ShopLedger() throws SQLException {
    String server = Servers.postgres().address();
    String name = "shop_" + UUID.randomUUID().toString().replace('-', '_');
    try (Connection connection = DriverManager.getConnection(server);
        Statement statement = connection.createStatement()) {
      statement.execute("create database " + name);
    }
    address = server.replaceFirst("(//[^/]+/)[^?]*", "$1" + name);
    database = BeanDatabase.newPool(address, 2);
    trades = new TradeService(database);
    beans = new BeanService(database);
    execute("create table mail_addresses (user_name text)");
    execute("create table receipts (id serial, trade text, user_name text)");
  }

  void openAccount(String user) throws SQLException {
    beans.openAccount(user, INITIAL_BEANS);
  }

  void addMailAddress(String user) throws SQLException {
    execute("insert into mail_addresses values ('" + user + "')");
  }

  /** Returns the id of the trade. Ids sort in the order of the trades. */
  String placeTrade(String user) throws Exception {
    String id = "trade-%05d".formatted(++placed);
    trades.placeTrade(id, user, BEANS_PER_TRADE);
    return id;
  }

  int countDeductions() {
    return query("select trade from bean_deductions").size();
  }

  /** How many deductions and receipts are still owed. */
  int countMissingEffects() {
    return 2 * placed
        - query("select distinct trade from bean_deductions").size()
        - query("select distinct trade from receipts").size();
  }

  void assertEachEffectOnceAndInOrder() throws SQLException {
    List<String> all = query("select id from bean_trades order by id");
    assertEquals(placed, all.size());
    assertEquals(all, query("select trade from bean_deductions order by trade"));
    assertEquals(
        query("select id from bean_trades order by user_name, id"),
        query("select trade from receipts order by user_name, id"));
    for (var user :
        query("select user_name from bean_trades").stream()
            .collect(groupingBy(name -> name, counting()))
            .entrySet()) {
      assertEquals(
          INITIAL_BEANS - BEANS_PER_TRADE * user.getValue(), beans.readBalance(user.getKey()));
    }
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private List<String> query(String sql) {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    } catch (SQLException failure) {
      throw new IllegalStateException(sql, failure);
    }
  }

  @Override
  public void close() {
    beans.close();
    database.close();
  }
}
