// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static io.bowline.examples.spring.Operator.READ_HEALTH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.ZoneOffset.UTC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.ConnectionFactory;
import io.bowline.Bowline;
import io.bowline.examples.spring.Operator.Runbook;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalPostgresReplica;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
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
  private static final String RESEND = " orders billing --resend";
  private static final String SHOW_BACKLOG = "bowline backlog \"$BROKER\" orders billing";

  /** Saves the minute that an operator waits before each comparison. */
  private static final String UNTIL_NOW = " --until now";

  private static final Pattern GAP_ID = Pattern.compile("\\b[0-9a-f]{8}\\b");
  private static final Pattern LANE_CHANGE =
      Pattern.compile("lanes \\[.*] (assigned|revoked|lost)");
  private static final String ANNAS_INVOICES =
      "select order_number from invoice where customer = 'anna' order by id";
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
    return startServers(story, broker, LocalPostgres::startNew);
  }

  private WatchedShop startServers(String story, String broker, Supplier<BrokerServer> database)
      throws IOException {
    Path logs = Path.of("target", "database-drill", story + "-" + broker);
    shops.add(new WatchedShop(logs, folder.resolve("metrics"), broker, database));
    return shops.getLast();
  }

  /**
   * The replica has the gap store's last save, and lacks the commit of Anna's second invoice. Her
   * third order waits behind that one.
   */
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void theServiceRecoversAloneFromAShortFailover(String broker) throws Exception {
    WatchedShop shop = startServers("short-failover", broker);
    shop.openWithSender();
    shop.order("anna");
    shop.awaitBilled();
    LocalPostgresReplica replica = shop.startReplica();
    String primary = shop.database().address();

    // Locks choose the moment: the handlers wait for their products, and the save for its lane.
    try (Connection product = DriverManager.getConnection(primary);
        Connection nextProduct = DriverManager.getConnection(primary);
        Connection lanes = DriverManager.getConnection(primary)) {
      hold(product, "select * from product where name = 'order-2' for update");
      hold(nextProduct, "select * from product where name = 'order-3' for update");
      shop.order("anna", "anna");
      WatchedShop.awaitRows(
          primary,
          "select count(*) from pg_locks where locktype = 'transactionid' and not granted",
          List.of("1"));
      lock(lanes, "bowline_gap_lane");
      String written = shop.sql().queryForObject("select pg_current_wal_flush_lsn()", String.class);
      WatchedShop.awaitRows(
          replica.server().address(),
          "select cast(pg_last_wal_replay_lsn() >= '" + written + "' as text)",
          List.of("true"));
      replica.replication().freeze();
      product.rollback();
      WatchedShop.awaitRows(primary, "select count(*) from invoice", List.of("2"));
      shop.failOverTo(replica);
    }

    shop.awaitRecovery();
    assertTrue(Files.readString(shop.service().log()).contains("has restarted or failed over"));
    assertEquals(List.of(1, 2, 3), shop.sql().queryForList(ANNAS_INVOICES, Integer.class));
    assertEquals(Set.of(), shop.prometheus().alerts("ALERTS{severity='page'}"));
  }

  /** Anna's invoice and Ben's dead letter are not acknowledged yet when the database stops. */
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq"})
  void aHarmlessRestartCausesNoRebalanceAndNoSecondDeadLetter(String broker) throws Exception {
    WatchedShop shop = startServers("restart", broker);
    shop.openWithSender();
    shop.order("anna", "ben");
    shop.awaitBilled();
    shop.sql().update("delete from product where name = 'order-4'");
    shop.service().takeLog();
    String address = shop.database().address();

    try (Bowline bowline = Patience.connect(shop.broker().address());
        Connection product = DriverManager.getConnection(address);
        Connection lanes = DriverManager.getConnection(address)) {
      LongSupplier deadLetters =
          () -> bowline.admin().backlog("orders.dead", "billing.replay").messages();
      lock(product, "product");
      shop.expectNoInvoice(shop.order("anna", "ben").subList(1, 2));
      awaitWaitersFor(shop, "product", 2);
      lock(lanes, "bowline_gap_lane");
      product.rollback();
      WatchedShop.awaitRows(address, "select count(*) from invoice", List.of("3"));
      Patience.until("Ben's order is a dead letter", () -> deadLetters.getAsLong() == 1);

      shop.database().kill();
      shop.database().start();
      shop.order("anna", "ben");

      shop.awaitBilled();
      assertEquals(1, deadLetters.getAsLong());
    }
    assertEquals(
        List.of(), shop.service().takeLog().stream().filter(LANE_CHANGE.asPredicate()).toList());
  }

  private static void lock(Connection session, String table) throws SQLException {
    hold(session, "lock table " + table);
  }

  /** Runs a statement, and leaves its transaction open. */
  private static void hold(Connection session, String sql) throws SQLException {
    session.setAutoCommit(false);
    try (Statement statement = session.createStatement()) {
      statement.execute(sql);
    }
  }

  private static void awaitWaitersFor(WatchedShop shop, String table, int count) {
    WatchedShop.awaitRows(
        shop.database().address(),
        "select count(*) from pg_locks where relation = '" + table + "'::regclass and not granted",
        List.of(String.valueOf(count)));
  }

  /** Bills an order each of Anna and Ben, and starts a replica that gets no later commit. */
  private static LocalPostgresReplica billAndLetReplicaLag(WatchedShop shop) throws IOException {
    shop.openWithSender();
    shop.order("anna", "ben");
    shop.awaitBilled();
    return shop.startLaggingReplica();
  }

  /** Ben's lane stays quiet after the failover, so no gap lists his lost order. */
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void aLossyFailoverPagesAndTheRunbookBringsTheEffectsBack(String broker) throws Exception {
    WatchedShop shop = startServers("failover", broker);
    LocalPostgresReplica replica = billAndLetReplicaLag(shop);
    shop.order("anna", "ben");
    shop.awaitBilled();
    shop.awaitSavedProgress();

    shop.failOverTo(replica);
    shop.order("anna");

    Recovery recovery = followAlertToRecovery(shop);
    recovery.restartAndResend(2);
    recovery.compare(0);
    shop.awaitRecovery();
  }

  @Test
  void theScheduledJobFindsALossAfterWhichNothingIsSent() throws Exception {
    WatchedShop shop = startServers("quiet", "kafka");
    LocalPostgresReplica replica = billAndLetReplicaLag(shop);
    shop.order("anna", "ben");
    shop.awaitBilled();
    runScheduledJob(shop, 0);

    shop.failOverTo(replica);

    String findings = runScheduledJob(shop, 1);
    assertTrue(findings.matches("(?s).*\n  missing +2\n.*"), findings);
    new Recovery(shop).restartAndResend(2);
    runScheduledJob(shop, 0);
    shop.awaitRecovery();
  }

  private static String runScheduledJob(WatchedShop shop, int status) {
    String sender = Operator.as("viewer", shop.outboxAddress());
    return shop.operator()
        .runScheduledJob(
            shop.database().address(), " --outbox-store '" + sender + "'" + UNTIL_NOW, status);
  }

  /** No later number shows what the old run of the sender lacks, or the start of its new one. */
  @Test
  void aLossIsRepairedAlthoughTheSenderWasDeployedDuringIt() throws Exception {
    WatchedShop shop = startServers("deployed", "kafka");
    LocalPostgresReplica replica = billAndLetReplicaLag(shop);
    shop.order("anna");
    shop.deploySender();
    shop.order("anna", "cleo");
    shop.awaitBilled();

    shop.failOverTo(replica);
    shop.order("anna");

    Recovery recovery = followAlertToRecovery(shop);
    recovery.restartAndResend(3);
    recovery.compare(0);
    shop.awaitRecovery();
  }

  /** Anna's second order survives without its invoice. Those of Ben and Cleo vanish. */
  @Test
  void afterAShopsFailoverNoVanishedOrderIsBilledUnnoticed() throws Exception {
    WatchedShop shop = startServers("shop", "kafka");
    shop.open();
    shop.order("anna", "ben");
    shop.awaitBilled();
    shop.service().setPaused(true);
    shop.order("anna");
    LocalPostgresReplica replica = shop.startLaggingReplica();
    shop.service().setPaused(false);
    List<String> billedBefore = shop.order("ben");
    shop.awaitBilled();
    shop.service().setPaused(true);
    String stillAtBroker = shop.order("cleo").getFirst();

    shop.failOverTo(replica);
    shop.expectNoInvoice(billedBefore);
    shop.service().setPaused(false);
    shop.order("anna");

    Recovery recovery = followAlertToRecovery(shop);
    recovery.restartAndResend(1);
    String findings = recovery.compare(1);
    List<String> found = recovery.showMessagesOfVanishedOrders(findings);
    assertEquals(1, found.size(), found::toString);
    assertTrue(found.getFirst().contains(stillAtBroker), found::toString);
    shop.order("ben", "cleo");
    shop.awaitRecovery();
    recovery.steps.runPrinted(findings, "--since", 0);
  }

  @Test
  void theProcedureRepairsARestoreOfMariaDb() throws Exception {
    WatchedShop shop = startServers("mariadb", "rabbitmq", LocalMariaDb::startNew);
    shop.open();
    shop.order("anna", "ben");
    shop.awaitBilled();
    shop.service().setPaused(true);
    shop.order("anna", "ben", "cleo");
    String dump = folder.resolve("dump.sql").toString();
    String port =
        "--port=" + URI.create(shop.database().address().substring("jdbc:".length())).getPort();
    run(
        "mariadb-dump",
        "--no-defaults",
        "--host=127.0.0.1",
        port,
        "--user=root",
        "--hex-blob",
        "--result-file=" + dump,
        "bowline");
    shop.service().setPaused(false);
    shop.awaitBilled();

    shop.stopService();
    run(
        "mariadb",
        "--no-defaults",
        "--host=127.0.0.1",
        port,
        "--user=root",
        "--execute=source " + dump,
        "bowline");
    assertEquals(2, shop.sql().queryForList("select id from invoice").size());
    shop.startService();

    Recovery recovery = new Recovery(shop);
    recovery.restartAndResend(3);
    recovery.compare(0);
    shop.awaitRecovery();
  }

  /** The recommended group stands in for one that the command refuses. */
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void withoutReconcileARestoreWithTheGroupBehindLeavesNoOrderUnbilled(String broker)
      throws Exception {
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

    shop.stopService();
    run("psql", "--set=ON_ERROR_STOP=1", "--file=" + dump, database);
    assertEquals(2, shop.sql().queryForList("select id from invoice").size());
    shop.order("anna");

    RecoveryByTime recovery = new RecoveryByTime(shop, lastTimeUpToDate);
    if (broker.equals("rabbitmq")) {
      recovery.resend();
      recovery.startService();
      recovery.dismissGaps();
      shop.awaitRecovery();
      return;
    }
    recovery.moveGroupBack(broker);
    recovery.startService();
    recovery.steps.run(LIST_GAPS, 0);
    shop.awaitRecovery();
    assertEquals(List.of(1, 2, 3, 4), shop.sql().queryForList(ANNAS_INVOICES, Integer.class));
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
    try (Connection stall = DriverManager.getConnection(shop.database().address())) {
      lock(stall, "customer");
      requests = IntStream.rangeClosed(1, POOL_SIZE).mapToObj(n -> orderLater(shop, n)).toList();
      awaitWaitersFor(shop, "customer", POOL_SIZE);
      shop.link().freezePresent();
    }

    requests.forEach(request -> assertEquals(500, request.join(), "a request ends with an error"));
    Patience.until("the pool has new connections", () -> shop.service().reachesDatabase());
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

  @ParameterizedTest
  @ValueSource(strings = {"repair", "reconcile", "gap resend"})
  void messagesThatTheBrokerLosesPageAndAreResent(String command) throws Exception {
    WatchedShop shop = startServers("broker-loss-" + command.replace(' ', '-'), "rabbitmq");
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
    if (command.equals("repair")) {
      runbook.require("the command that `bowline gaps` has printed");
      shop.operator().set("OUTBOX_STORE", shop.outboxAddress());
      runbook.runPrinted(gaps, "bowline repair", 0);
      shop.awaitBilled();
    } else if (command.equals("reconcile")) {
      reconcile(shop, runbook, RESEND, 0);
      shop.awaitBilled();
      reconcile(shop, runbook, "", 0);
    } else {
      resendAndDismissGaps(
          shop, shop.operator().open("database-failures.md", "Recover without reconcile"), gaps);
    }
    shop.awaitRecovery();
  }

  private static void resendAndDismissGaps(WatchedShop shop, Runbook runbook, String gaps) {
    for (String mode : List.of(" --dry-run", "")) {
      runbook.run(
          "bowline gap resend \"$STORE\" orders billing --outbox shop --all --broker \"$BROKER\"",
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

  private static Recovery followAlertToRecovery(WatchedShop shop) {
    shop.awaitPage("BowlineCommitsLost");
    shop.operator()
        .open("BowlineCommitsLost")
        .require("(database-failures.md#recover-lost-commits)");
    return new Recovery(shop);
  }

  private static String reconcile(WatchedShop shop, Runbook steps, String option, int status) {
    steps.require("add `--outbox-store`");
    String sender = " --outbox-store '" + shop.outboxAddress() + "'";
    return steps.run(
        "bowline reconcile \"$BROKER\" \"$STORE\"" + option,
        Map.of(
            "\"$STORE\"" + option,
            "\"$STORE\"" + option + (shop.hasSender() ? sender : "") + UNTIL_NOW),
        status);
  }

  /** The steps of "Recover lost commits". */
  private static final class Recovery {
    private final WatchedShop shop;
    private final Runbook preparation;
    private final Runbook steps;

    Recovery(WatchedShop shop) {
      this.shop = shop;
      preparation = shop.operator().open("database-failures.md", "Recover lost commits");
      steps = shop.operator().open("BowlineMessagesMissing");
    }

    /** Takes the steps up to the resend, which must send exactly the lost messages. */
    void restartAndResend(int lost) throws IOException {
      preparation.require("Stop all instances");
      shop.stopService();
      preparation.require("key-sequences.md#a-store-that-went-back");
      String raise = Manual.sql(Manual.page("guides/key-sequences.md"), "update");
      String operator = Operator.as("operator", shop.database().address());
      int raised = new JdbcTemplate(new DriverManagerDataSource(operator)).update(raise);
      assertEquals(shop.hasSender(), raised == 0, raise);
      shop.startService();
      shop.awaitEmptyOutbox();
      shop.awaitEmptyBacklog();
      preparation.run(SHOW_BACKLOG, 0);
      preparation.require("(runbooks.md#bowlinemessagesmissing)");
      String output = reconcile(shop, steps, RESEND, 0);
      assertTrue(output.contains("Resent %d of %<d ".formatted(lost)), output);
      shop.awaitBilled();
    }

    String compare(int status) {
      return reconcile(shop, steps, "", status);
    }

    List<String> showMessagesOfVanishedOrders(String findings) {
      steps.require("\"unknown to sender\"");
      String find = "bowline find \"$BROKER\" orders --id ID --bodies";
      return Pattern.compile("(?m)^unknown to sender +(\\S+)")
          .matcher(findings)
          .results()
          .map(row ->
              steps.run(find, Map.of("--id ID", "--store \"$STORE\" --id " + row.group(1)), 0))
          .toList();
    }
  }

  /** The steps of "Recover without reconcile". */
  private static final class RecoveryByTime {
    private final WatchedShop shop;
    private final Runbook steps;

    /** Takes the first step, which chooses the time. */
    RecoveryByTime(WatchedShop shop, Instant lastTimeUpToDate) {
      this.shop = shop;
      steps = shop.operator().open("database-failures.md", "Recover without reconcile");
      steps.require("was behind, and subtract an hour");
      var format = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(UTC);
      shop.operator().set("SINCE", format.format(lastTimeUpToDate.minus(Duration.ofHours(1))));
    }

    void moveGroupBack(String broker) throws Exception {
      long before = readBacklog();
      if (broker.equals("kafka")) {
        moveGroupBackOnKafka();
      } else {
        moveGroupBackOnRocket();
      }
      assertTrue(readBacklog() > before);
    }

    private long readBacklog() {
      steps.run(SHOW_BACKLOG, 0);
      try (Bowline bowline = Patience.connect(shop.broker().address())) {
        return bowline.admin().backlog("orders", "billing").messages();
      }
    }

    /** The test's Kafka has no scripts, so this makes the requests of the script. */
    private void moveGroupBackOnKafka() throws Exception {
      String date = "date -u -d \"$SINCE\" +%FT%T.000Z";
      steps.require("--group billing --topic orders --reset-offsets --to-datetime \"$(" + date);
      Instant since = Instant.parse(steps.run(date, 0).strip());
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

    private void moveGroupBackOnRocket() {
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
          "mqadmin resetOffsetByTime -n ns:9876 -g billing -t orders -s \"$(date -u -d \"$SINCE\""
              + " +%s000)\"",
          Map.of(
              "mqadmin resetOffsetByTime -n ns:9876",
              mqadmin + " resetOffsetByTime -n " + nameServer),
          0);
    }

    void resend() {
      for (String mode : List.of(" --dry-run", "")) {
        steps.run(
            "bowline outbox resend \"$STORE\" shop orders --since \"$SINCE UTC\" --all-groups",
            Map.of("\"$STORE\"", "'" + shop.outboxAddress() + "'" + mode),
            0);
      }
    }

    void startService() throws IOException {
      shop.startService();
      shop.awaitBilled();
    }

    void dismissGaps() {
      shop.prometheus().await("sum(bowline_consumer_gaps_open_numbers) > 0");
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
