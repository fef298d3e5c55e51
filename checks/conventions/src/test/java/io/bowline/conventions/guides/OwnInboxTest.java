// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import io.bowline.consumer.Handler;
import io.bowline.testkit.EffectsOnceConformance;
import java.sql.Connection;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The guide's own inbox, on H2, or on the empty database that the property {@code inbox.url} names.
 */
@ParameterizedClass(name = "{0}")
@MethodSource("databases")
final class OwnInboxTest extends EffectsOnceConformance<Connection> {
  private final DataSource database;

  OwnInboxTest(String url) {
    database = new DriverManagerDataSource(url);
  }

  static Stream<String> databases() {
    String given = System.getProperty("inbox.url");
    return given != null
        ? Stream.of(given)
        : Stream.of("Oracle", "MSSQLServer")
            .map(mode -> "jdbc:h2:mem:own-inbox-" + mode + ";DB_CLOSE_DELAY=-1;MODE=" + mode);
  }

  @BeforeParameterizedClassInvocation
  static void createTables(String url) {
    new JdbcTemplate(new DriverManagerDataSource(url))
        .batchUpdate(OwnInbox.TABLE, "create table effects (name varchar(200))");
  }

  @Override
  protected Handler inboxHandler(String group, InTransaction<Connection> work) {
    return OwnInbox.once(database, group, work::apply);
  }

  @Override
  protected void writeEffect(Connection connection, String name) {
    SampleDatabase.sqlOn(connection).update("insert into effects values (?)", name);
  }

  @Override
  protected int committedEffects(String name) {
    return new JdbcTemplate(database)
        .queryForList("select 1 from effects where name = ?", name)
        .size();
  }
}
