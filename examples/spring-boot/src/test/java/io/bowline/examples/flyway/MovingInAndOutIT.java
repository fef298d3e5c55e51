// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.flyway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.examples.flyway.MovingShop.Billing;
import io.bowline.examples.flyway.MovingShop.Release;
import io.bowline.examples.flyway.MovingShop.WithBowline;
import io.bowline.examples.flyway.MovingShop.WithoutBowline;
import io.bowline.testkit.engine.ReleasedBuild;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import liquibase.Scope;
import liquibase.changelog.FastCheckService;
import liquibase.integration.spring.SpringLiquibase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A shop with a history of its own takes up a release replica by replica, goes back, and comes
 * again. The new release also has a new migration of the shop's own.
 */
final class MovingInAndOutIT {
  private static final String BEFORE = "classpath:moving/before";
  private static final String AFTER = BEFORE + ",classpath:moving/after";
  private static final List<String> OWN_HISTORY = List.of("V1__shop.sql", "V2__notes.sql");

  /** Boot's own module for Liquibase would turn it on in all tests of the example. */
  static class WithLiquibase {
    @Bean
    SpringLiquibase liquibase(DataSource database, Environment settings) {
      // A new process would not remember that an earlier replica found nothing to do.
      Scope.getCurrentScope().getSingleton(FastCheckService.class).clearCache();
      SpringLiquibase liquibase = new SpringLiquibase();
      liquibase.setAnalyticsEnabled(false);
      liquibase.setDataSource(database);
      liquibase.setChangeLog(settings.getRequiredProperty("shop.changelog"));
      return liquibase;
    }
  }

  @Test
  void aShopWithFlywayMovesInAndOut() {
    moveWithFlyway("postgresql", "memory://" + UUID.randomUUID());
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void aShopWithFlywayMovesInAndOutOnKafka(String vendor) {
    moveWithFlyway(vendor, Servers.kafka().address());
  }

  private static void moveWithFlyway(String vendor, String broker) {
    String database = Databases.create(vendor);

    move(
        database,
        broker,
        withFlyway(WithoutBowline.class, BEFORE),
        withFlyway(WithBowline.class, AFTER + ",classpath:bowline/tables/{vendor}"));

    assertEquals(OWN_HISTORY, readFlywayHistory(database));
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void aShopWithLiquibaseMovesInAndOut(String vendor) {
    move(
        Databases.create(vendor),
        Servers.kafka().address(),
        withLiquibase(WithoutBowline.class, "classpath:moving/before.xml"),
        withLiquibase(WithBowline.class, "classpath:moving/after.xml"));
  }

  /** Both releases have today's classes: {@code UpgradeDrillIT} runs those of the last release. */
  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void aHistoryWithTheMigrationsOfTheLastReleaseIsUpgradedAndTakenBack(
      String vendor, @TempDir Path released) throws IOException {
    copyReleasedLocation(vendor, released);
    String database = Databases.create(vendor);

    move(
        database,
        Servers.kafka().address(),
        withFlyway(WithBowline.class, BEFORE + ",filesystem:" + released),
        withFlyway(WithBowline.class, AFTER + ",classpath:bowline/flyway/{vendor}"));

    assertEquals(
        List.of("R__bowline.sql", "R__bowline_resend.sql", "V1__shop.sql", "V2__notes.sql"),
        readFlywayHistory(database));
  }

  private static void move(String database, String broker, Release previous, Release next) {
    try (MovingShop shop = new MovingShop(database, broker)) {
      shop.addReplica(previous);
      shop.addReplica(previous);

      shop.replaceOldest(next);
      shop.replaceOldest(previous); // the other old replica restarts during the rollout
      shop.replaceOldest(next);
      shop.replaceOldest(next);

      shop.replaceOldest(previous);
      shop.replaceOldest(previous);

      shop.replaceOldest(next);
      shop.replaceOldest(next);

      shop.assertEachOrderIsBilledOnce();
    }
  }

  private static Release withFlyway(Class<? extends Billing> billing, String locations) {
    return new Release(
        billing,
        replica ->
            replica.properties(
                "spring.flyway.locations=" + locations,
                "spring.flyway.fail-on-missing-locations=true"));
  }

  private static Release withLiquibase(Class<? extends Billing> billing, String changelog) {
    return new Release(
        billing,
        replica ->
            replica
                .sources(WithLiquibase.class)
                .properties("spring.flyway.enabled=false", "shop.changelog=" + changelog));
  }

  private static List<String> readFlywayHistory(String database) {
    return new JdbcTemplate(new DriverManagerDataSource(database))
            .query(
                "select distinct script from flyway_schema_history", (row, _) -> row.getString(1))
            .stream()
            .sorted()
            .toList();
  }

  private static void copyReleasedLocation(String vendor, Path folder) throws IOException {
    Path store = ReleasedBuild.requireFolder().resolve("jars/stores-jdbc.jar");
    try (FileSystem jar = FileSystems.newFileSystem(store);
        var files = Files.newDirectoryStream(jar.getPath("bowline", "flyway", vendor))) {
      for (Path file : files) {
        Files.copy(file, folder.resolve(String.valueOf(file.getFileName())));
      }
    }
  }
}
