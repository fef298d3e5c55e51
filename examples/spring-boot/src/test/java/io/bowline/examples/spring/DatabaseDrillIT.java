// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static io.bowline.examples.spring.Operator.READ_HEALTH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.ZoneOffset.UTC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.ConnectionFactory;
import io.bowline.examples.spring.Operator.Runbook;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalPostgresReplica;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Gives the recommended service's database a bad day. In each story the service recovers alone, or
 * an operator follows the manual, until each surviving order is billed once. The logs stay in
 * {@code target/database-drill}.
 */
@Tag("long")
final class DatabaseDrillIT {
  private static final String LIST_GAPS = "bowline gaps \"$STORE\" orders billing";
  private static final Pattern GAP_ID = Pattern.compile("\\b[0-9a-f]{8}\\b");
  private static final int LANES = 16;
  private static final int POOL_SIZE = 30;

  private final List<WatchedShop> shops = new ArrayList<>();

  @TempDir private Path folder;

  @AfterEach
  void closeShops() throws Exception {
    for (WatchedShop shop : shops) {
      shop.close();
    }
  }

  private WatchedShop startServers(String story, String broker) throws IOException {
    Path logs = Path.of("target", "database-drill", story + "-" + broker);
    shops.add(new WatchedShop(logs, folder.resolve("metrics"), broker));
    return shops.get(shops.size() - 1);
  }

  /** Ben's lane stays quiet after the failover, so no gap lists his lost order. */
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq"})
  void aLossyFailoverPagesAndTheRunbookBringsTheEffectsBack(String broker) throws Exception {
    WatchedShop shop = startServers("failover", broker);
    shop.openWithSender();
    shop.order("anna", "ben");
    shop.awaitBilled();
    Instant lastTimeUpToDate = Instant.now();
    LocalPostgresReplica replica = shop.startLaggingReplica();
    shop.order("anna", "ben");
    shop.awaitBilled();
    shop.prometheus().await("sum(bowline_consumer_acknowledged_total) >= 4");

    shop.failOverTo(replica);
    shop.order("anna");

    Recovery recovery = followPageToRecovery(shop, lastTimeUpToDate);
    if (broker.equals("kafka")) {
      recovery.moveGroupBackOnKafka();
      recovery.startService();
      recovery.steps.run(LIST_GAPS, 0);
    } else {
      recovery.resend();
      recovery.startService();
      shop.prometheus().await("sum(bowline_consumer_gaps_open_numbers) == 2");
      recovery.dismissGaps();
    }
    shop.awaitRecovery();
  }

  /** Anna's second order survives without its invoice. Those of Ben and Cleo vanish. */
  @Test
  void afterAShopsFailoverNoVanishedOrderIsBilledUnnoticed() throws Exception {
    WatchedShop shop = startServers("shop", "kafka");
    shop.open();
    shop.order("anna", "ben");
    shop.awaitBilled();
    Instant lastTimeUpToDate = Instant.now();
    shop.service().setPaused(true);
    shop.order("anna");
    LocalPostgresReplica replica = shop.startLaggingReplica();
    shop.service().setPaused(false);
    List<String> billedBefore = shop.order("ben");
    shop.awaitBilled();
    shop.service().setPaused(true);
    String stillAtBroker = shop.order("cleo").get(0);

    shop.failOverTo(replica);
    shop.expectNoInvoice(billedBefore);
    shop.service().setPaused(false);
    shop.order("anna");

    Recovery recovery = followPageToRecovery(shop, lastTimeUpToDate);
    recovery.steps.require("| 1, 2, 4, 5, 6, 7.");
    recovery.raiseKeyNumbers();
    recovery.resend();
    recovery.startService();
    List<String> found = recovery.findBilledMessagesOfVanishedOrders();
    assertEquals(1, found.size(), found::toString);
    assertTrue(found.get(0).contains(stillAtBroker), found::toString);
    recovery.dismissGaps();
    shop.order("ben", "cleo");
    shop.awaitRecovery();
  }

  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rocketmq"})
  void aRestoreWithTheGroupBehindLeavesNoOrderUnbilled(String broker) throws Exception {
    WatchedShop shop = startServers("restore", broker);
    shop.openWithSender();
    shop.order("anna", "ben");
    shop.awaitBilled();
    Instant lastTimeUpToDate = Instant.now();
    shop.service().setPaused(true);
    shop.order("anna", "ben", "cleo");
    String dump = folder.resolve("dump.sql").toString();
    String database = shop.database().address().substring("jdbc:".length());
    run("pg_dump", "--clean", "--file=" + dump, database);
    shop.service().setPaused(false);
    shop.order("anna", "dan");
    shop.awaitBilled();

    Recovery recovery = new Recovery(shop, lastTimeUpToDate);
    run("psql", "--set=ON_ERROR_STOP=1", "--file=" + dump, database);
    assertEquals(2, shop.sql().queryForList("select id from invoice").size());
    shop.order("anna");

    recovery.steps.require("| 1, 3, 5, 7.");
    if (broker.equals("kafka")) {
      recovery.moveGroupBackOnKafka();
    } else {
      recovery.moveGroupBackOnRocket();
    }
    recovery.startService();
    recovery.steps.run(LIST_GAPS, 0);
    shop.awaitRecovery();
    String annasInvoices = "select order_number from invoice where customer = 'anna' order by id";
    assertEquals(List.of(1, 2, 3, 4), shop.sql().queryForList(annasInvoices, Integer.class));
  }

  /** Requests hold every connection of the pool, and the server keeps their transactions open. */
  @Test
  void theServiceRecoversAloneFromSilentConnections() throws Exception {
    WatchedShop shop = startServers("silence", "kafka");
    shop.open();
    shop.sql()
        .update(
            "insert into customer select 'guest' || n, '', 0 from generate_series(1, ?) n",
            POOL_SIZE);
    shop.order("anna");
    shop.awaitBilled();

    List<CompletableFuture<Integer>> requests;
    try (Connection stall = DriverManager.getConnection(shop.database().address());
        Statement statement = stall.createStatement()) {
      stall.setAutoCommit(false);
      statement.execute("lock table customer");
      requests = IntStream.rangeClosed(1, POOL_SIZE).mapToObj(n -> orderLater(shop, n)).toList();
      WatchedShop.awaitRows(
          shop.database().address(),
          "select count(*) from pg_locks where relation = 'customer'::regclass and not granted",
          List.of(String.valueOf(POOL_SIZE)));
      shop.link().freezePresent();
    }

    requests.forEach(request -> assertEquals(500, request.join(), "a request ends with an error"));
    Patience.until("the pool has new connections", () -> shop.service().passes("db"));
    shop.order("anna", "guest1");
    shop.awaitRecovery();
    assertTrue(shop.service().passes("liveness"));
  }

  private static CompletableFuture<Integer> orderLater(WatchedShop shop, int guest) {
    return CompletableFuture.supplyAsync(
        () -> shop.service().request("POST", "/customers/guest" + guest + "/orders?product=filter"),
        task -> new Thread(task).start());
  }

  @Test
  void aReadOnlyDatabasePagesAndTheServiceRecoversWhenItIsWritable() throws Exception {
    WatchedShop shop = startServers("read-only", "kafka");
    shop.openWithSender();
    shop.order("anna");
    shop.awaitBilled();

    setReadOnly(shop, "on");
    shop.order("anna", "ben");

    shop.awaitPage("BowlineDatabaseUnreachable");
    Runbook runbook = shop.operator().findCause("BowlineDatabaseUnreachable");
    runbook.run("bowline outbox list \"$STORE\" shop", 0);
    runbook.require("25006");
    String health = shop.operator().open("Find the cause").runOnEachReplica(READ_HEALTH);
    assertTrue(health.contains("SQL state 25006"), health);
    runbook.require("make the database writable");
    setReadOnly(shop, "off");
    shop.awaitRecovery();
  }

  /** The server applies the setting to its open sessions too. */
  private static void setReadOnly(WatchedShop shop, String value) {
    shop.sql().execute("alter system set default_transaction_read_only = " + value);
    shop.sql().execute("select pg_reload_conf()");
    WatchedShop.awaitRows(shop.database().address(), "show transaction_read_only", List.of(value));
  }

  @Test
  void messagesThatTheBrokerLosesPageAndAreResent() throws Exception {
    WatchedShop shop = startServers("broker-loss", "rabbitmq");
    shop.openWithSender();
    shop.order("anna", "ben");
    shop.awaitBilled();

    shop.stopService();
    shop.order("anna", "anna", "ben");
    purgeQueuesOfBilling(shop.broker().address());
    shop.order("anna", "ben");
    shop.startService();

    shop.awaitPage("BowlineMessagesMissing");
    shop.prometheus().await("sum(bowline_consumer_gaps_open_numbers) == 3");
    Runbook runbook = shop.operator().open("BowlineMessagesMissing");
    String gaps = runbook.run(LIST_GAPS, 1);
    String audit = runbook.run("bowline audit \"$BROKER\" orders", 1); // one node is too few
    assertFalse(audit.contains("tag monitoring"), audit);
    runbook.require("add `--outbox-store`");
    for (String mode : List.of(" --dry-run", "")) {
      runbook.run(
          "bowline gap resend \"$STORE\" orders billing --outbox shop --all",
          Map.of("--all", "--all --outbox-store '" + shop.outboxAddress() + "'" + mode),
          0);
    }
    shop.awaitBilled();
    for (MatchResult gap : GAP_ID.matcher(gaps).results().toList()) {
      runbook.run(
          "bowline gap dismiss \"$STORE\" orders billing --id ID --reason 'sent again'",
          Map.of("ID", gap.group()),
          0);
    }
    shop.awaitRecovery();
  }

  private static void purgeQueuesOfBilling(String address) throws Exception {
    ConnectionFactory broker = new ConnectionFactory();
    broker.setUri("amqp://" + URI.create(address).getAuthority());
    try (var connection = broker.newConnection();
        var channel = connection.createChannel()) {
      for (int lane = 0; lane < LANES; lane++) {
        channel.queuePurge("orders.billing." + lane);
      }
    }
  }

  private static Recovery followPageToRecovery(WatchedShop shop, Instant lastTimeUpToDate) {
    shop.awaitPage("BowlineMessagesMissing");
    Runbook runbook = shop.operator().open("BowlineMessagesMissing");
    runbook.run(LIST_GAPS, 1);
    assertFalse(runbook.searchLogs("has lost commits").isBlank());
    runbook.require("(database-failures.md#recover-lost-commits)");
    return new Recovery(shop, lastTimeUpToDate);
  }

  /** The steps of "Recover lost commits". */
  private static final class Recovery {
    private final WatchedShop shop;
    private final Runbook steps;
    private final Instant since;
    private final String millis;

    /** Takes the first step, which stops the service and chooses the time. */
    Recovery(WatchedShop shop, Instant lastTimeUpToDate) {
      this.shop = shop;
      Operator operator = shop.operator();
      steps = operator.open("database-failures.md", "Recover lost commits");
      steps.require("Stop all instances");
      shop.stopService();
      steps.require("was behind, and subtract an hour");
      since = lastTimeUpToDate.minus(Duration.ofHours(1));
      var format = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX").withZone(UTC);
      operator.set("SINCE", format.format(since));
      millis = steps.run("date -d \"$SINCE\" +%s000", 0).strip();
      operator.set("MILLIS", millis);
    }

    void raiseKeyNumbers() {
      steps.require("key-sequences.md#a-store-that-went-back");
      String raise = Manual.sql(Manual.page("guides/key-sequences.md"), "update");
      var operator = new JdbcTemplate(new DriverManagerDataSource(shop.outboxAddress()));
      assertTrue(operator.update(raise) > 0, raise);
    }

    /** The test's Kafka has no scripts, so this makes the requests of the script. */
    void moveGroupBackOnKafka() throws Exception {
      steps.require("--group billing --topic orders --reset-offsets --to-datetime \"$SINCE\"");
      String server = URI.create(shop.broker().address()).getAuthority();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", server))) {
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        for (int number = 0; number < LANES; number++) {
          TopicPartition lane = new TopicPartition("orders", number);
          long first = offset(admin, lane, OffsetSpec.forTimestamp(since.toEpochMilli()));
          long position = first >= 0 ? first : offset(admin, lane, OffsetSpec.latest());
          positions.put(lane, new OffsetAndMetadata(position));
        }
        admin.alterConsumerGroupOffsets("billing", positions).all().get();
      }
    }

    private static long offset(Admin admin, TopicPartition lane, OffsetSpec which)
        throws Exception {
      return admin.listOffsets(Map.of(lane, which)).partitionResult(lane).get().offset();
    }

    void moveGroupBackOnRocket() {
      Path home = Path.of("target", "database-drill").toAbsolutePath();
      String mqadmin =
          JavaCommand.of(
                  ServerClasspath.of("rocketmq").jars(),
                  "org.apache.rocketmq.tools.command.MQAdminStartup",
                  List.of())
              .options(List.of("-Duser.home=" + home, "-Drocketmq.home.dir=" + home))
              .toList(home.resolve("mqadmin.arguments"))
              .stream()
              .collect(Collectors.joining("' '", "'", "'"));
      String nameServer = shop.broker().address().replaceFirst(".*namesrv=", "");
      steps.run(
          "mqadmin resetOffsetByTime -n ns:9876 -g billing -t orders -s \"$MILLIS\"",
          Map.of(
              "mqadmin resetOffsetByTime -n ns:9876",
              mqadmin + " resetOffsetByTime -n " + nameServer),
          0);
    }

    void resend() {
      Path jar = Manual.ROOT.resolve("cli/target/bowline.jar");
      Path program = Manual.ROOT.resolve("examples/src/main/java/ResendByTime.java");
      steps.run(
          "java -cp bowline.jar ResendByTime.java \"$STORE\" shop orders \"$SINCE\"",
          Map.of(
              "bowline.jar ResendByTime.java \"$STORE\"",
              "'%s' '%s' '%s'".formatted(jar, program, shop.outboxAddress())),
          0);
    }

    void startService() throws IOException {
      shop.startService();
      shop.awaitBilled();
      steps.run("bowline backlog \"$BROKER\" orders billing", 0);
    }

    /** Returns what the command line shows for each message that the manual's query lists. */
    List<String> findBilledMessagesOfVanishedOrders() {
      String query = Manual.sql(steps.text(), "select message_id").replace("MILLIS", millis);
      String find = "bowline find \"$BROKER\" orders --id ID --bodies";
      String viewer = Operator.as("viewer", shop.database().address());
      return new JdbcTemplate(new DriverManagerDataSource(viewer))
          .queryForList(query, String.class).stream()
              .map(
                  id ->
                      steps.run(find, Map.of("--id ID", "--store '" + viewer + "' --id " + id), 0))
              .toList();
    }

    void dismissGaps() {
      steps.run(LIST_GAPS, 1);
      steps.run(
          "bowline gap dismiss \"$STORE\" orders billing --all"
              + " --reason 'recovered after lost commits'",
          0);
    }
  }

  private static void run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.onExit().join().exitValue(), output);
  }
}
