// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.spring.SpringTransactions;
import io.bowline.testkit.InboxConformance;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The kit on real databases, in transactions of Spring. */
@ParameterizedClass(name = "{0}")
@MethodSource("servers")
@Tag("contract")
final class SpringInboxIT extends InboxConformance {
  private final DataSource database;
  private final List<JdbcInbox> opened = new ArrayList<>();

  /** PostgreSQL in the long tier only. */
  static Stream<String> servers() {
    return Boolean.getBoolean("bowline.long")
        ? Stream.of("MariaDB", "PostgreSQL")
        : Stream.of("MariaDB");
  }

  SpringInboxIT(String kind) {
    database =
        new DriverManagerDataSource(
            (kind.equals("MariaDB") ? Servers.mariaDb() : Servers.postgres()).address());
    JdbcSchema.of(database).create();
  }

  @Override
  protected DataSource database() {
    return database;
  }

  @Override
  protected Handler handler(DataSource leadingThere, String group, Effect effect) {
    SpringTransactions transactions =
        SpringTransactions.ofInbox(new JdbcTransactionManager(leadingThere), leadingThere);
    JdbcInbox inbox =
        JdbcInbox.in(leadingThere, group).transactions(transactions).purgeByHand().open();
    synchronized (opened) {
      opened.add(inbox);
    }
    return inbox.handler(effect::apply);
  }

  @AfterEach
  void close() {
    opened.forEach(JdbcInbox::close);
  }
}
