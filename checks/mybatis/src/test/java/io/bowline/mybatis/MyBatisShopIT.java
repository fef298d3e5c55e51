// SPDX-License-Identifier: Apache-2.0
package io.bowline.mybatis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alibaba.druid.wall.WallFilter;
import com.baomidou.dynamic.datasource.annotation.DS;
import io.bowline.mybatis.Shop.OrderPlaced;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** MyBatis-Plus, Druid, MySQL's driver and RocketMQ in one service. */
@Tag("long")
final class MyBatisShopIT {
  private final String database =
      Servers.mariaDb()
          .address()
          .replace("jdbc:mariadb:", "jdbc:mysql:")
          .replace("sslMode=disable", "sslMode=DISABLED");

  private static ConfigurableApplicationContext startShop(String... properties) {
    return new SpringApplicationBuilder(Shop.class)
        .properties(
            "spring.application.name=shop",
            "bowline.outbox.name=shop",
            "bowline.create-topics=always")
        .properties(properties)
        .run();
  }

  @Test
  void eachCommittedOrderIsBilledOnceBehindTheWall() {
    try (var service =
        startShop(
            "bowline.address=" + Servers.rocketmq().address(),
            "bowline.connect-timeout=" + Patience.limit(),
            "bowline.create-tables=always",
            "spring.datasource.url=" + database,
            "spring.datasource.druid.filter.stat.enabled=true",
            "spring.datasource.druid.filter.wall.enabled=true",
            "spring.datasource.druid.max-active=20")) {
      JdbcTemplate sql = service.getBean(JdbcTemplate.class);
      sql.execute("create table purchase (id bigint primary key)");
      sql.execute("create table invoice (id bigint primary key, purchase_id bigint)");
      Shop shop = service.getBean(Shop.class);
      BowlineSender sender = service.getBean(BowlineSender.class);
      for (long id = 0; id < 40; id++) {
        OrderPlaced order = new OrderPlaced(id, "anna");
        service
            .getBean(TransactionTemplate.class)
            .executeWithoutResult(transaction -> {
              shop.place(order);
              if (order.id() % 4 == 0) {
                transaction.setRollbackOnly();
              }
            });
        if (id % 4 == 1) {
          sender.send(sender.message(order).id("order-" + id)).join();
        }
      }
      shop.place(new OrderPlaced(40, "anna")); // behind all others of its key

      Patience.until(
          "the last order is billed", () -> listIds(sql, "purchase_id", "invoice").contains(40L));
      Patience.until("the outbox is empty", () -> listIds(sql, "id", "bowline_outbox").isEmpty());
      assertEquals(31, listIds(sql, "id", "purchase").size());
      assertEquals(listIds(sql, "id", "purchase"), listIds(sql, "purchase_id", "invoice"));
      assertTrue(service.getBean(WallFilter.class).getProvider().getCheckCount() > 0);
      assertEquals(0, service.getBean(WallFilter.class).getViolationCount());
    }
  }

  private static List<Long> listIds(JdbcTemplate sql, String column, String table) {
    return sql.queryForList("select " + column + " from " + table + " order by 1", Long.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"always", "never"})
  void shardingSphereIsRefusedByName(String createTables, @TempDir Path folder) throws IOException {
    String rules =
        """
        dataSources:
          only:
            dataSourceClassName: com.zaxxer.hikari.HikariDataSource
            jdbcUrl: '%s'
            username: root
        """
            .formatted(database);
    String address =
        "jdbc:shardingsphere:absolutepath:"
            + Files.writeString(folder.resolve("rules.yaml"), rules);

    RuntimeException refused =
        assertThrows(
            RuntimeException.class,
            () ->
                startShop(
                        "bowline.address=memory://sharded",
                        "bowline.create-tables=" + createTables,
                        "bowline.listener.auto-startup=false",
                        "spring.datasource.url=" + address,
                        "spring.datasource.driver-class-name=org.apache.shardingsphere.driver.ShardingSphereDriver")
                    .close());

    String cause = NestedExceptionUtils.getMostSpecificCause(refused).toString();
    assertTrue(cause.contains("reached through ShardingSphere-JDBC"), cause);
  }

  static class Archive {
    @DS("second")
    @BowlineListener(group = "archive", inbox = true)
    public void store(OrderPlaced order) {}
  }

  @Test
  void aListenerWithAnInboxMayNameOnlyThePrimaryDatabase() {
    RuntimeException refused =
        assertThrows(RuntimeException.class, () -> startArchive("first").close());
    String cause = NestedExceptionUtils.getMostSpecificCause(refused).toString();
    assertTrue(cause.contains("@DS(\"second\")"), cause);
    startArchive("second").close();
  }

  private ConfigurableApplicationContext startArchive(String primary) {
    return startShop(
        "bowline.address=memory://archive",
        "bowline.outbox.name=archive",
        "spring.application.name=archive",
        "bowline.create-tables=always",
        "bowline.listener.auto-startup=false",
        "spring.datasource.url=" + database,
        "spring.main.sources=" + Archive.class.getName(),
        "spring.datasource.dynamic.primary=" + primary);
  }
}
