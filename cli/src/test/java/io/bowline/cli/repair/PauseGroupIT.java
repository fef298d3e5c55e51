// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.cli.Shell;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.mongodb.MongoGapStore;
import io.bowline.mongodb.MongoSchema;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Cluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a pause stores and refuses in each kind of store, and through both faces. */
final class PauseGroupIT {
  private static final String REASON = "release 41; a=b & <größer>";

  enum Kind {
    H2,
    POSTGRESQL,
    MARIADB,
    MONGODB,
    REDIS
  }

  private final String group = "billing" + UUID.randomUUID().toString().replace("-", "");
  private final GroupOrOutbox ofOrders = GroupOrOutbox.group(group, "orders");
  private final List<AutoCloseable> opened = new ArrayList<>();
  private String address = "";

  @AfterEach
  void closeStores() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  /** Opens a store in which the group has recorded its topic, as a consumer does. */
  private PlacementStore open(Kind kind) {
    Object gaps =
        switch (kind) {
          case H2 -> openSql("jdbc:h2:mem:" + group);
          case POSTGRESQL -> openSql(Servers.postgres().address());
          case MARIADB -> openSql(Servers.mariaDb().address());
          case MONGODB -> {
            MongoClient client = MongoClients.create(Servers.mongoDb().address());
            opened.add(client);
            MongoSchema.create(client, group);
            yield MongoGapStore.in(client, group);
          }
          case REDIS -> {
            RedisAccess redis = RedisAccess.connect(Servers.redis().address());
            opened.add(redis);
            yield RedisGapStore.in(redis);
          }
        };
    PlacementStore store = PlacementStore.of(gaps).orElseThrow();
    BrokerIdentity broker =
        new BrokerIdentity("other", Set.of("other:0"), new Cluster("", Set.of(), Set.of(group)));
    assertTrue(
        store.compareAndSet(
            null,
            new TopicBrokerPlacement(
                ofOrders, "orders", MoveState.SETTLED, broker, 1, null, Set.of())));
    return store;
  }

  private JdbcGapStore openSql(String url) {
    address = url;
    HikariDataSource pool = new HikariDataSource();
    opened.add(pool);
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(2);
    JdbcSchema.of(pool).create();
    return JdbcGapStore.in(pool);
  }

  private Optional<GroupPause> readPause(PlacementStore store) {
    return store.readGroups(List.of(ofOrders)).pauseOf(group);
  }

  private static void assertRefused(String cause, Executable change) {
    String message = String.valueOf(assertThrows(IllegalStateException.class, change).getMessage());
    assertTrue(message.contains(cause), message);
  }

  @ParameterizedTest
  @EnumSource
  void aStaleOrRepeatedPlanAndAnUnknownGroupAreRefusedAndChangeNothing(Kind kind) {
    PlacementStore store = open(kind);
    List<TopicBrokerPlacement> placements = store.read(ofOrders);
    PauseGroup change = new PauseGroup(store);
    var pause = new PauseGroup.Pause(group, "anna", REASON, Duration.ZERO);
    var resume = new PauseGroup.Resume(group, "ben");
    assertRefused(
        "knows no group " + group + "s",
        () -> change.plan(new PauseGroup.Pause(group + "s", "anna", REASON, Duration.ZERO)));
    assertRefused("has no pause", () -> change.plan(resume));
    PauseGroup.Plan pausing = change.plan(pause);
    assertEquals(Optional.empty(), readPause(store));

    assertEquals(List.of("orders"), change.apply(pausing).unconfirmedTopics());
    GroupPause stored = readPause(store).orElseThrow();
    assertEquals(new GroupPause(group, "anna", stored.since(), REASON, Set.of()), stored);
    assertEquals(placements, store.readGroups(List.of(ofOrders)).placements());
    assertEquals(
        placements,
        store.readAll().stream()
            .filter(one -> one.topic().isEmpty() || one.owner().name().equals(group))
            .toList());
    assertRefused("paused meanwhile", () -> change.apply(pausing));
    assertRefused("paused already. anna", () -> change.plan(pause));
    assertEquals(Optional.of(stored), readPause(store));

    PauseGroup.Plan resuming = change.plan(resume);
    GroupPause confirmed = new GroupPause(group, "anna", stored.since(), REASON, Set.of("orders"));
    assertTrue(store.compareAndSetPause(group, stored, confirmed));
    assertFalse(store.compareAndSetPause(group, stored, null));
    change.apply(resuming);
    assertEquals(Optional.empty(), readPause(store));
    assertRefused("resumed meanwhile", () -> change.apply(resuming));

    change.apply(change.plan(new PauseGroup.Pause(group, "cleo", "another fault", Duration.ZERO)));
    assertRefused("paused anew. cleo", () -> change.apply(resuming));
    assertEquals("cleo", readPause(store).orElseThrow().by());
  }

  @Test
  void theCommandsSayWhatTheyDoByTheirStatus() {
    PlacementStore store = open(Kind.H2);

    assertEquals(ExitStatus.WRONG_USAGE, Shell.run("pause", address, group, "--reason= ").status());
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, Shell.run("pause", address, "biling", "--reason=x").status());
    assertEquals(
        ExitStatus.OK, Shell.run("pause", address, group, "--reason=x", "--dry-run").status());
    assertEquals(List.of(), store.readAllPauses());

    Shell.Result unconfirmed =
        Shell.run("pause", address, group, "--reason=x", "--by=anna", "--wait=1ms", "--json");
    assertEquals(ExitStatus.INCONCLUSIVE, unconfirmed.status(), unconfirmed::toString);
    assertEquals("[\"orders\"]", unconfirmed.json().get("unconfirmedTopics").toString());
    assertTrue(Shell.run("resume", address, group, "--dry-run").out().contains("anna has paused"));
    assertEquals(ExitStatus.OK, Shell.run("resume", address, group).status());
    assertEquals(List.of(), store.readAllPauses());
  }

  @Test
  void theConsolePausesShowsAndResumesAGroup() throws InterruptedException {
    PlacementStore store = open(Kind.H2);
    try (ConsoleVisit console =
        new ConsoleVisit(
            Map.of(), "memory://" + group, "--store", address, "--allow-changes", "--by=anna")) {
      var question =
          console.submit(
              console.open("/pauses", "not paused").target("/pauses/pause"), "reason=%3Cb%3Ewrong");
      question.says("Pause group " + group + "?", "would stop handling orders");
      Thread instance =
          Thread.ofVirtual()
              .start(() -> {
                Patience.until("the pause is stored", () -> readPause(store).isPresent());
                GroupPause read = readPause(store).orElseThrow();
                store.compareAndSetPause(
                    group,
                    read,
                    new GroupPause(
                        group, read.by(), read.since(), read.reason(), Set.of("orders")));
              });
      console.confirm(question).says("Done", "is paused");
      instance.join();

      console.open("/", "Paused groups 1");
      var page = console.open("/pauses", "anna", "<b>wrong");
      assertFalse(page.body().contains("<b>"));
      console.confirm(console.submit(page.target("/pauses/resume"), "")).says("goes on");
      assertEquals(List.of(), store.readAllPauses());
    }
  }
}
