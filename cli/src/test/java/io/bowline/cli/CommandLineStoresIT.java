// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisDedupeStore;
import io.bowline.redis.RedisGapStore;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.LocalRedisCluster;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class CommandLineStoresIT {
  private final String name = "cli-" + UUID.randomUUID();

  private static DataSource database(String address) {
    DataSource database =
        new UrlDatabase(address, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));
    JdbcSchema.of(database).create();
    return database;
  }

  @Test
  void gapsAreReadFromPostgres() {
    String address = Servers.postgres().address();
    Stores.miss(JdbcGapStore.in(database(address)), name, "service", true);
    gapIsFound(Jar.run("gaps", address, name, "service"));
  }

  @Test
  void gapsAreReadFromMariaDb() {
    String address = Servers.mariaDb().address();
    Stores.miss(JdbcGapStore.in(database(address)), name, "service", true);
    gapIsFound(Jar.run("gaps", address, name, "service"));
    String forMySql = address.replace("jdbc:mariadb:", "jdbc:mysql:");
    gapIsFound(
        Shell.run("gaps", forMySql + "&sslMode=DISABLED&serverTimezone=UTC", name, "service"));
  }

  /** MySQL has a certificate that it has generated itself, and an older MariaDB has no TLS. */
  @Test
  void aLocalAddressOfMySqlNeedsNoOptionsForTls() throws Exception {
    String address = Servers.mariaDb().address();
    DataSource database = database(address);
    Stores.miss(JdbcGapStore.in(database), name, "service", true);
    String user = name.substring(0, 12);
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("create user '%s'@'127.0.0.1' identified by 's3cret'".formatted(user));
      statement.execute("grant all on bowline.* to '%s'@'127.0.0.1'".formatted(user));
    }
    String plain =
        address.replaceFirst("^jdbc:mariadb:", "jdbc:mysql:").replaceFirst("\\?.*", "")
            + "?password=s3cret&user="
            + user;
    gapIsFound(Jar.run("gaps", plain, name, "service"));
    if (address.startsWith("jdbc:mysql:")) {
      gapIsFound(Jar.run("gaps", plain + "&requireSSL=true", name, "service"));
    }
    Result verified = Jar.run("gaps", plain + "&sslMode=VERIFY_IDENTITY", name, "service");
    assertTrue(verified.err().contains("set sslMode=REQUIRED"), verified::toString);
    gapIsFound(Jar.run("gaps", plain + "&sslMode=PREFERRED", name, "service"));
  }

  @Test
  void gapsAreReadFromRedis() {
    String address = Servers.redis().address();
    try (RedisAccess redis = RedisAccess.connect(address)) {
      Stores.miss(RedisGapStore.in(redis), name, "service", true);
    }
    gapIsFound(Jar.run("gaps", address, name, "service"));
  }

  @Test
  @Tag("long")
  void gapsAreReadFromARedisCluster() {
    try (LocalRedisCluster cluster = LocalRedisCluster.startNew();
        RedisAccess redis = RedisAccess.connect(cluster.address())) {
      Stores.miss(RedisGapStore.in(redis), name, "service", true);
      gapIsFound(Shell.run("gaps", cluster.replica(0).address(), name, "service"));
      gapIsFound(Shell.run("gaps", cluster.address(), name, "service"));
    }
  }

  private static void gapIsFound(Result gaps) {
    assertEquals(ExitStatus.PROBLEMS_FOUND, gaps.status(), gaps.err());
    assertTrue(gaps.out().contains("17..19"), gaps.out());
  }

  @Test
  void parkedKeysAreRepairedOnPostgres() {
    try (StoringGroup group = new StoringGroup(Servers.postgres().address())) {
      group.isRepairedByCommands();
    }
  }

  @Test
  void parkedKeysAreRepairedOnMariaDb() {
    try (StoringGroup group = new StoringGroup(Servers.mariaDb().address())) {
      group.isRepairedByCommands();
    }
  }

  @Test
  void aPostgresOutboxRetriesParkedMessages() throws Exception {
    String address = Servers.postgres().address();
    Stores.parkOne(JdbcOutbox.in(database(address), name));
    assertEquals(ExitStatus.PROBLEMS_FOUND, Jar.run("outbox", "list", address, name).status());
    Result retry = Jar.run("outbox", "retry", address, name, "--all");
    assertEquals(ExitStatus.OK, retry.status(), retry.err());
    assertEquals(ExitStatus.OK, Shell.run("outbox", "list", address, name).status());
  }

  @Test
  void messagesAreFoundInMariaDbAndRedis() throws Exception {
    String broker = InMemoryBroker.named(name).address();
    String address = Servers.redis().address();
    try (TravellingOrders orders = new TravellingOrders(broker, Servers.mariaDb().address());
        RedisAccess redis = RedisAccess.connect(address)) {
      orders.travel().areAllFound();
      assertEquals(List.of(), TravellingOrders.places(orders.find("--id=UNSENT", "--json")));
      DedupeStore store = RedisDedupeStore.in(redis);
      var mine =
          (DedupeStore.Answer.Mine) store.claim(new DedupeKey(orders.topic, orders.billing, "a"));
      assertEquals(
          List.of(), TravellingOrders.places(orders.find("--id=a", "--store", address, "--json")));
      store.done(mine.claim());
      assertEquals(
          List.of("a APPLIED"),
          TravellingOrders.places(orders.find("--id=a", "--store", address, "--json")));
    }
  }

  @Test
  void eachPageOfATableIsScannedInPostgresAndMariaDb() throws Exception {
    for (String store : List.of(Servers.postgres().address(), Servers.mariaDb().address())) {
      try (TravellingOrders orders =
          new TravellingOrders(InMemoryBroker.named(name).address(), store)) {
        orders.eachPageOfATableIsScanned();
      }
    }
  }
}
