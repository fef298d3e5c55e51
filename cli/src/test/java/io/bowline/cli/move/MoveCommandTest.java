// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.FormerIdSuffix;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.RollCallState;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves and careless changes between brokers in memory, with the stores in H2. */
final class MoveCommandTest {
  private static final TopicSpec ORDERS =
      TopicSpec.of("orders").groups("billing").deadLetters("dead");

  private final String run = UUID.randomUUID().toString();
  private final String store = "jdbc:h2:mem:" + run;
  private final JdbcConnectionPool database = JdbcConnectionPool.create(store, "", "");
  private final JdbcConnectionPool copy = JdbcConnectionPool.create(store + "-copy", "", "");
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
  private final List<Bowline> connections = new ArrayList<>();
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private final String from = address("old", "old");
  private final String to = address("new", "new");
  private final Bowline old = connect(from);
  private final Bowline fresh = connect(to);
  private volatile boolean repaired;

  @BeforeEach
  void createTopic() {
    JdbcSchema.of(database).create();
    old.admin().ensure(ORDERS);
  }

  @AfterEach
  void close() {
    connections.forEach(Bowline::close);
    copy.dispose();
    database.dispose();
  }

  private String address(String host, String cluster) {
    return "identified://" + host + "?cluster=" + cluster + run;
  }

  private Bowline connect(String address) {
    Bowline bowline = Bowline.connect(address);
    connections.add(bowline);
    return bowline;
  }

  private Bowline withTopic(String address) {
    Bowline bowline = connect(address);
    bowline.admin().ensure(ORDERS);
    return bowline;
  }

  private ReliableConsumer billing(Bowline on) {
    return on.consumer(ORDERS, "billing").gapStore(JdbcGapStore.in(database)).start(this::bill);
  }

  private void bill(Received order) {
    if (order.text().startsWith("bad") && !repaired) {
      throw new Unprocessable("no account");
    }
    handled.add(order.text());
  }

  private OutboxRelay relay(Bowline on) {
    return OutboxRelay.of(outbox, on.producer("shop").watermarks(Duration.ofSeconds(1)))
        .lease(Duration.ofSeconds(2))
        .start();
  }

  private void order(String topic, String text) throws Exception {
    outbox.inTransaction(
        connection -> outbox.append(connection, Message.to(topic).key("anna").text(text)));
  }

  private void awaitSent() {
    Patience.until("the outbox is empty", () -> outbox.pending().rows() == 0);
  }

  private static void send(Bowline on, String key, String text) {
    try (ReliableProducer producer = on.producer("plain").open()) {
      producer.send(Message.to("orders").key(key).text(text)).join();
    }
  }

  private void awaitHandled(String... texts) {
    Patience.until("all are handled", () -> handled.size() >= texts.length, () -> handled);
    assertEquals(List.of(texts), handled);
  }

  private Result move(String... more) {
    return moveFrom(from, store, more);
  }

  private Result moveFrom(String broker, String records, String... more) {
    return Shell.run(
        Stream.concat(
                Stream.of("move", broker, to, "orders", "--store", records, "--quiet=50ms"),
                Stream.of(more))
            .toArray(String[]::new));
  }

  private static void assertSays(int status, String text, Result result) {
    assertEquals(status, result.status(), result.toString());
    assertTrue((result.out() + result.err()).contains(text), result.toString());
  }

  private static void assertSafeAdviceComesFirst(String advice, String command) {
    int first = advice.indexOf("bowline move");
    assertTrue(advice.startsWith(command, first), advice);
    assertTrue(advice.indexOf("--old-is-gone") > first, advice);
    assertTrue(advice.indexOf("bowline.accept-broker-change") > first, advice);
  }

  private static long letters(Bowline on) {
    return on.replay("dead", "billing").summary(Patience.limit()).letters();
  }

  @Test
  void instancesOnTheNewBrokerWaitUntilTheMoveHasDrainedTheOldOne() throws Exception {
    ReliableConsumer before = billing(old);
    before.pause();
    OutboxRelay oldRelay = relay(old);
    order("orders", "bad");
    order("orders", "1");
    awaitSent();
    oldRelay.close();
    ReliableConsumer after = billing(fresh);
    OutboxRelay newRelay = relay(fresh);
    order("orders", "2");
    String command = "bowline move identified://old identified://new orders";
    Patience.until("the relay waits", () -> newRelay.health().toString().contains(command));
    assertEquals(Health.Status.DEGRADED, after.health().status());
    assertTrue(after.health().reason().contains(command));
    // A relay reports its reason just before it withdraws from the store.
    Patience.until("the relay has withdrawn", () -> !move("--wait=1ms").err().contains("to pause"));
    assertSays(ExitStatus.PROBLEMS_FOUND, "group billing of orders to finish", move("--wait=1ms"));
    assertEquals(1, outbox.pending().rows());

    before.resume();
    assertSays(ExitStatus.OK, "the relays of outbox shop", move());

    awaitHandled("1", "2");
    assertEquals(Health.Status.UP, after.health().status());
    assertEquals(List.of(0L, 1L), List.of(letters(old), letters(fresh)));
    assertTrue(billing(old).health().reason().contains("Deploy this service"));
  }

  @Test
  void aRunningRelayIsHeldUntilTheMoveIsCancelled() throws Exception {
    ReliableConsumer billing = old.consumer(ORDERS, "billing").start(this::bill);
    billing.pause();
    OutboxRelay relay = relay(old);
    order("orders", "1");
    awaitSent();
    assertSays(ExitStatus.PROBLEMS_FOUND, "the relays stay held", move("--wait=1ms"));
    PlacementStore records = outbox.placements().orElseThrow();
    Patience.until(
        "the relay has left",
        () -> records.inspector().countRelaysByOutbox().equals(Map.of("shop", 0L)));
    assertTrue(relay.health().toString().contains("is being moved"));
    order("orders", "2");

    assertSays(ExitStatus.OK, "outbox shop continues on the old broker", move("--cancel"));

    billing.resume();
    awaitHandled("1", "2");
  }

  @Test
  void aRelayThatDoesNotPauseIsWaitedFor() {
    outbox.beat("stuck", Duration.ofHours(1));
    assertSays(ExitStatus.PROBLEMS_FOUND, "30 s, stop them", move("--wait=1ms"));
  }

  @Test
  void aMessageThatItsGroupHasFinishedStillCountsAsAnArrival() {
    TopicDrainCheck proof = new TopicDrainCheck(BrokerMoveEndpoint.of(old), ORDERS);
    proof.watchArrivals();
    billing(old);
    send(old, "anna", "1");
    Patience.until("it is finished", () -> proof.findUnfinishedGroups(true).isEmpty());
    assertTrue(proof.findNewArrivals().isPresent());
    assertTrue(proof.findNewArrivals().isEmpty());
  }

  @Test
  void aRepetitionFindsLateMessagesButIgnoresWatermarks() throws Exception {
    OutboxRelay relay = relay(old);
    ReliableConsumer billing = billing(old);
    order("orders", "1");
    awaitHandled("1");
    billing.close();
    relay.close();
    assertTrue(old.admin().backlog("orders", "billing").messages() > 0);
    assertSays(ExitStatus.OK, "Moved orders", move());
    assertSays(ExitStatus.OK, "\"deadLetters\"", move("--json"));
    assertSays(ExitStatus.OK, "You may switch it off", move());
    assertSays(ExitStatus.OK, "The checks have passed", move("--dry-run"));
    assertSays(ExitStatus.PROBLEMS_FOUND, "move back", move("--cancel"));

    send(old, "anna", "2");

    assertSays(ExitStatus.PROBLEMS_FOUND, "have arrived since the move", move("--dry-run"));
    assertSays(ExitStatus.PROBLEMS_FOUND, "arrived on identified://old since the move", move());
    assertSays(
        ExitStatus.OK,
        "Moved",
        Shell.run("move", to, from, "orders", "--store", store, "--quiet=1ms"));
    billing(old);
    awaitHandled("1", "2");
  }

  @Test
  void aRefusedDeadLetterIsNamedAndNoLetterIsCopiedTwice() {
    ReliableConsumer billing = billing(old);
    List.of("bad", "bad" + "x".repeat(20_000), "1").forEach(text -> send(old, "anna", text));
    awaitHandled("1");
    billing.close();
    InMemoryBroker.named("new" + run).limitMessages(10_000);

    Result refused = move();

    assertSays(ExitStatus.PROBLEMS_FOUND, "Dead letter ", refused);
    assertSays(ExitStatus.PROBLEMS_FOUND, "Nothing has been moved.", refused);
    assertEquals(2, letters(old));
    InMemoryBroker.named("new" + run).limitMessages(100_000);
    assertSays(ExitStatus.OK, "with 2 dead letters", move());
    assertEquals(2, letters(fresh));
  }

  /** Another group may have recorded only the former id, by which it then skips the replay. */
  @Test
  void aMovedDeadLetterKeepsItsFormerId() {
    String suffix = "~1700000000000.0123456789abcdef";
    ReliableConsumer billing = billing(old);
    try (ReliableProducer producer = old.producer("plain").open()) {
      Message order = Message.to("orders").key("anna").id("order-1" + suffix).text("bad");
      producer.send(order.header(FormerIdSuffix.HEADER, suffix)).join();
    }
    send(old, "anna", "1");
    awaitHandled("1");
    billing.close();

    assertSays(ExitStatus.OK, "with 1 dead letter", move());

    List<Received> replayed = new CopyOnWriteArrayList<>();
    fresh.consumer(ORDERS, "billing").start(replayed::add);
    fresh.replay("dead", "billing").all().run(Patience.limit());
    Patience.until("the replay has arrived", () -> !replayed.isEmpty());
    assertEquals("order-1", replayed.getFirst().id());
    assertEquals(Optional.of("order-1" + suffix), replayed.getFirst().formerId());
  }

  @Test
  void aWaitingMessageThatIsTooLargeForTheNewBrokerIsNamed() throws Exception {
    outbox.beat("relay", Duration.ofSeconds(1));
    order("orders", "x".repeat(60_000));
    assertSays(
        ExitStatus.PROBLEMS_FOUND,
        "in outbox shop is larger than the 50000 bytes",
        move("--dry-run"));
  }

  @Test
  void aDryRunAndBadInputChangeNothing() throws Exception {
    old.admin().ensure(TopicSpec.of("refunds"));
    OutboxRelay relay = relay(old);
    order("orders", "1");
    order("refunds", "2");
    awaitSent();
    relay.close();
    var before = outbox.placements().orElseThrow().readAll();

    assertSays(ExitStatus.PROBLEMS_FOUND, "and no consumer", move("refunds", "--dry-run"));
    assertSays(
        ExitStatus.OK,
        "Outboxes to hold: shop",
        move("refunds", "--dry-run", "--skip-group=billing"));
    assertSays(ExitStatus.OK, "would continue", move("--old-is-gone", "--dry-run"));
    assertSays(ExitStatus.PROBLEMS_FOUND, "also sends to topic refunds", move());
    assertSays(ExitStatus.PROBLEMS_FOUND, "biling", move("refunds", "--group=biling"));
    assertSays(ExitStatus.PROBLEMS_FOUND, "refnuds", move("refnuds"));
    assertSays(ExitStatus.WRONG_USAGE, "only one of", move("--cancel", "--old-is-gone"));
    assertSays(
        ExitStatus.WRONG_USAGE,
        "the same broker",
        Shell.run("move", from, address("alias", "old"), "orders"));

    assertEquals(before, outbox.placements().orElseThrow().readAll());
    assertEquals(List.of(), fresh.admin().topics());
  }

  @Test
  void thePlanSaysThatASingleLaneStaysOneUnlessLanesAreChosen() {
    old.admin().ensure(TopicSpec.of("mails").lanes(1));
    String advice = "choose more with --lanes";
    assertSays(ExitStatus.OK, advice, Shell.run("move", from, to, "mails", "--dry-run"));
    for (Result chosen :
        List.of(
            Shell.run("move", from, to, "mails", "--dry-run", "--lanes=1"),
            Shell.run("move", from, to, "orders", "--dry-run"))) {
      assertTrue(chosen.out().contains("Topic ") && !chosen.out().contains(advice), chosen.out());
    }
  }

  @Test
  void aConsumerDoesNotJoinBeforeItsStoreHasAnswered() {
    JdbcDataSource away = new JdbcDataSource();
    away.setURL(store + "-absent;IFEXISTS=TRUE");
    ReliableConsumer billing =
        old.consumer(ORDERS, "billing").gapStore(JdbcGapStore.in(away)).start(this::bill);
    assertTrue(billing.health().reason().contains("until its store answers"));
    send(old, "anna", "1");
    away.setURL(store);
    awaitHandled("1");
  }

  @Test
  void anOperatorCanDeclareTheOldBrokerGone() {
    billing(old).close();
    InMemoryBroker.named("old" + run).kill();
    billing(fresh);
    assertSays(ExitStatus.OK, "group billing of orders continues", move("--old-is-gone"));
    send(fresh, "anna", "1");
    awaitHandled("1");
  }

  @Test
  void aNewHostNameAndAnUnreadableIdStopNothing() {
    for (String address :
        List.of(
            from, address("alias", "old"), address("other", "recreated") + "&unreadable=true")) {
      try (ReliableConsumer billing = billing(withTopic(address))) {
        assertEquals(Health.Status.UP, billing.health().status(), address);
      }
    }
    assertEquals(Health.Status.DEGRADED, billing(fresh).health().status());
  }

  @Test
  void aLocalBrokerIsReplacedOnceItHasStopped() throws IOException {
    InetAddress local = InetAddress.getLoopbackAddress();
    try (ServerSocket second = new ServerSocket(0, 1, local)) {
      Bowline successor = withTopic(address("localhost:" + second.getLocalPort(), "new"));
      try (ServerSocket first = new ServerSocket(0, 1, local)) {
        billing(connect(address("localhost:" + first.getLocalPort(), "old"))).close();
        assertEquals(Health.Status.DEGRADED, billing(successor).health().status());
      }
      send(successor, "anna", "1");
      awaitHandled("1");
    }
  }

  @Test
  void aLocalBrokerMayBeCreatedAgainOnItsPort() {
    billing(connect(address("localhost", "old"))).close();
    assertEquals(
        Health.Status.UP, billing(withTopic(address("localhost", "new"))).health().status());
  }

  @Test
  void anotherClusterAtTheSameAddressIsAnotherBroker() {
    billing(old).close();
    String switched = address("old", "new");
    String reason = billing(withTopic(switched)).health().reason();
    assertTrue(reason.contains("now leads to another cluster"), reason);
    assertSafeAdviceComesFirst(
        reason, "bowline move OLD identified://old orders --store STORE --dry-run");
    assertSays(
        ExitStatus.OK,
        "group billing of orders continues",
        Shell.run("move", switched, switched, "orders", "--store", store, "--old-is-gone"));
    send(fresh, "anna", "1");
    awaitHandled("1");
  }

  @Test
  void runningInstancesWaitOnceTheyReconnectToAnotherCluster() throws Exception {
    ReliableConsumer billing = billing(old);
    OutboxRelay relay = relay(old);
    order("orders", "1");
    awaitHandled("1");

    IdentifiedMemory.REPLACED.put("old" + run, "new" + run);
    Connected.of(old).config().events().restored("consuming");

    Patience.until(
        "the consumer waits",
        () -> billing.health().reason().matches("it waits.*another cluster.*restart.*"),
        billing::health);
    PlacementStore records = outbox.placements().orElseThrow();
    Patience.until(
        "the relay has left",
        () -> records.inspector().countRelaysByOutbox().equals(Map.of("shop", 0L)));
    assertTrue(relay.health().toString().contains("another cluster"));
  }

  @Test
  void aClusterCanBeRenamedWhileTheCheckIsOff() {
    billing(old).close();
    assertSays(
        ExitStatus.OK,
        "on any broker",
        Shell.run("move", from, from, "orders", "--store", store, "--keep-both"));
    IdentifiedMemory.REPLACED.put("old" + run, "renamed");
    try (ReliableConsumer restarted = billing(old)) {
      assertEquals(Health.Status.UP, restarted.health().status());
    }

    assertSays(
        ExitStatus.OK,
        "continues",
        Shell.run("move", from, from, "orders", "--store", store, "--old-is-gone"));

    assertEquals(Health.Status.UP, billing(old).health().status());
    assertEquals(Health.Status.DEGRADED, billing(fresh).health().status());
  }

  /** With a data source of its own, as another process has. */
  private JdbcInbox separateInbox() {
    JdbcDataSource own = new JdbcDataSource();
    own.setURL(store);
    return JdbcInbox.in(own, "billing").open();
  }

  private ReliableConsumer billingThrough(JdbcInbox inbox, Bowline on) {
    return on.consumer(ORDERS, "billing").start(inbox.handler((order, _) -> bill(order)));
  }

  @Test
  void aRecordedLetterMovesAndIsNotRecordedAsDiscarded() throws Exception {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      ReliableConsumer billing =
          old.consumer(ORDERS, "billing").start(inbox.handler((order, _) -> bill(order)));
      send(old, "anna", "bad");
      send(old, "anna", "1");
      awaitHandled("1");
      billing.close();

      assertSays(ExitStatus.OK, "Moved orders", move());
    }
    assertEquals(List.of(0L, 1L), List.of(letters(old), letters(fresh)));
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet waiting =
            statement.executeQuery("select 1 from bowline_inbox_letter where state = 'RECORDED'")) {
      assertTrue(waiting.next());
    }
  }

  @Test
  void aConsumerWithOnlyAnInboxWaitsForTheMove() {
    try (JdbcInbox first = separateInbox();
        JdbcInbox second = separateInbox()) {
      billingThrough(second, old).close();
      ReliableConsumer before = billingThrough(first, old);
      before.pause();
      send(old, "anna", "1");
      send(withTopic(to), "anna", "2");

      String reason = billingThrough(second, fresh).health().reason();

      assertTrue(reason.startsWith("it waits"), reason);
      before.resume();
      assertSays(ExitStatus.OK, "Moved", move());
      awaitHandled("1", "2");
    }
  }

  @Test
  void bothBrokersCanBeAllowedBeforeAGroupHasARecord() {
    assertSays(
        ExitStatus.OK, "would continue", move("--keep-both", "--group=billing", "--dry-run"));
    assertEquals(List.of(), outbox.placements().orElseThrow().readAll());
    assertSays(ExitStatus.OK, "on any broker", move("--keep-both", "--group=billing"));
    try (JdbcInbox first = separateInbox();
        JdbcInbox second = separateInbox()) {
      assertEquals(Health.Status.UP, billingThrough(first, old).health().status());
      assertEquals(Health.Status.UP, billingThrough(second, withTopic(to)).health().status());
    }
    assertSays(ExitStatus.OK, "0 dead letters of group billing in dead", move("--dry-run"));
  }

  @Test
  void oneProcessMayReadBothBrokersIntoAnInbox() {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open();
        JdbcInbox another = JdbcInbox.in(database, "billing").open()) {
      billingThrough(inbox, old);
      ReliableConsumer second = billingThrough(another, withTopic(to));
      send(fresh, "anna", "1");
      awaitHandled("1");
      assertTrue(second.health().reason().contains("--keep-both"));
      assertSays(ExitStatus.OK, "on any broker", move("--keep-both"));
      Patience.until("it is UP", () -> second.health().status() == Health.Status.UP);
    }
  }

  @Test
  void aRelayWorksWithoutTheTableOfTheRecords() throws Exception {
    try (var connection = database.getConnection();
        var statement = connection.createStatement()) {
      statement.execute("drop table bowline_gap_chain");
    }
    relay(old);
    order("orders", "1");
    awaitSent();
    assertSays(ExitStatus.PROBLEMS_FOUND, "bowline_gap_chain", move());
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 12})
  void parkedKeysSurviveAnyNumberOfLanes(int lanes) {
    JdbcRetryStore retries = JdbcRetryStore.in(database);
    StoredKeys stored = retries.keys("orders", "billing");
    Function<Bowline, ReliableConsumer> parking =
        on ->
            on.consumer(ORDERS, "billing")
                .retryStore(retries, Duration.ofSeconds(5))
                .parkKey()
                .start(this::bill);
    List<String> keys = IntStream.range(0, 20).mapToObj(key -> "user-" + key).toList();
    ReliableConsumer before = parking.apply(old);
    keys.forEach(key -> send(old, key, "bad"));
    Patience.until("all are parked", () -> stored.summary().messages() == 20);
    assertSays(ExitStatus.OK, "Moved", move("--lanes=" + lanes));
    before.close();

    ReliableConsumer after = parking.apply(fresh);
    keys.forEach(key -> send(fresh, key, "later"));

    Patience.until("all have arrived", () -> stored.summary().messages() + handled.size() == 40);
    assertEquals(List.of(), handled);
    repaired = true;
    after.unpark("user-7");
    awaitHandled("bad", "later");
  }

  private static PlacementStore records(DataSource in) {
    return JdbcGapStore.in(in).placements().orElseThrow();
  }

  /** Production runs and has a dead letter; returns the address of a copy of its store. */
  private String copyOfProduction(RollCallState recorded) {
    billing(old);
    send(old, "anna", "bad");
    send(old, "anna", "1");
    awaitHandled("1");
    Patience.until("it is idle", () -> old.admin().backlog("orders", "billing").messages() == 0);
    JdbcSchema.of(copy).create();
    records(database)
        .readAll()
        .forEach(one -> records(copy).compareAndSet(null, one.withRollCall(recorded)));
    return store + "-copy";
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&anonymous=true"})
  void aMoveByACopiedStoreIsRefusedAndChangesNothing(String limits) {
    String staging = copyOfProduction(RollCallState.READY);
    List<TopicBrokerPlacement> before = records(copy).readAll();

    Result refused = moveFrom(from + limits, staging, "--timeout=1s");

    assertSays(ExitStatus.PROBLEMS_FOUND, "If that store is a copy", refused);
    assertEquals(1, letters(old));
    assertEquals(List.of(), fresh.admin().topics());
    assertEquals(before, records(copy).readAll());
  }

  @Test
  void aCopiedStoreOfAnEarlierVersionGetsNoDeadLetters() {
    String staging = copyOfProduction(RollCallState.UNSUPPORTED);
    assertSays(ExitStatus.PROBLEMS_FOUND, "may be a copy", moveFrom(from, staging, "--wait=1s"));
    assertEquals(List.of(1L, 0L), List.of(letters(old), letters(fresh)));
  }

  @Test
  void consumersOfAnEarlierVersionShowTheirStoreByLeaving() {
    billing(old);
    TopicBrokerPlacement recorded = records(database).readAll().getFirst();
    records(database).compareAndSet(recorded, recorded.withRollCall(RollCallState.UNSUPPORTED));
    assertSays(ExitStatus.OK, "Moved orders", move());
  }

  @Test
  void theFirstCommandThatAHoldAdvisesLeavesTheOtherBrokerAlone() {
    String staging = copyOfProduction(RollCallState.READY);
    String advice =
        withTopic(to)
            .consumer(ORDERS, "billing")
            .gapStore(JdbcGapStore.in(copy))
            .start(this::bill)
            .health()
            .reason();
    String command = "bowline move identified://old identified://new orders --store STORE";
    assertSafeAdviceComesFirst(advice, command + " --dry-run");
    assertTrue(advice.contains(command + " --old-is-gone"), advice);

    moveFrom(from, staging, "--dry-run");
    assertEquals(List.of(1L, 0L), List.of(letters(old), letters(fresh)));

    assertSays(ExitStatus.OK, "continues", moveFrom(from, staging, "--old-is-gone"));

    send(fresh, "anna", "2");
    awaitHandled("1", "2");
    assertEquals(1, letters(old));
  }

  @Test
  void aStoreWithoutARecordIsRefused() {
    JdbcSchema.of(copy).create();
    assertSays(
        ExitStatus.PROBLEMS_FOUND, "No --store has a record", moveFrom(from, store + "-copy"));
    assertEquals(List.of(), fresh.admin().topics());

    billing(old).close();
    assertSays(ExitStatus.OK, "--store number 2", move("--store", store + "-copy", "--dry-run"));
  }

  @Test
  void oneBrokerUnderTwoNamesKeepsItsDeadLetters() {
    ReliableConsumer billing = billing(old);
    send(old, "anna", "bad");
    send(old, "anna", "1");
    awaitHandled("1");
    billing.close();
    String alias = address("alias", "old") + "&unreadable=true";

    Result refused = Shell.run("move", from, alias, "orders", "--store", store, "--quiet=1ms");

    assertSays(ExitStatus.PROBLEMS_FOUND, "seem to be the same broker", refused);
    assertEquals(1, letters(old));
  }

  /** Without the check, the early relay would send its share to the wrong broker. */
  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  void healthyInstancesFinishWithAndWithoutTheCheck(boolean checked, boolean early)
      throws Exception {
    Function<String, Bowline> broker =
        name -> {
          Bowline on = withTopic(checked ? address(name, name) : "memory://" + name + run);
          on.admin().ensure(TopicSpec.of("refunds").groups("billing"));
          billing(on);
          on.consumer("refunds", "billing").gapStore(JdbcGapStore.in(database)).start(this::bill);
          return on;
        };
    OutboxRelay healthy = relay(broker.apply("old"));
    order("orders", "first");
    awaitHandled("first");
    OutboxRelay second = relay(early ? broker.apply("new") : broker.apply("old"));
    Patience.until(
        "the second relay works or waits",
        () -> second.lanes() > 0 || second.health().toString().contains("bowline move"));

    for (int n = 0; n < 100; n++) {
      Message next = Message.to(n < 50 ? "refunds" : "orders").key("user-" + n).text("" + n);
      outbox.inTransaction(connection -> outbox.append(connection, next));
    }

    Patience.until("all are handled", () -> Set.copyOf(handled).size() == 101, healthy::health);
    if (checked && early) {
      assertEquals(List.of(outbox.lanes(), 0), List.of(healthy.lanes(), second.lanes()));
      assertEquals(List.of(), InMemoryBroker.named("new" + run).stored("refunds"));
    }
  }

  private static List<Double> onHold(MeterRegistry metrics) {
    return Stream.of("bowline.consumer.on.hold", "bowline.outbox.on.hold")
        .map(name -> metrics.get(name).gauge().value())
        .toList();
  }

  private void recordOldBroker() throws Exception {
    ReliableConsumer billing = billing(old);
    OutboxRelay relay = relay(old);
    order("orders", "1");
    awaitHandled("1");
    awaitSent();
    billing.close();
    relay.close();
  }

  @Test
  void metricsShowAHoldUntilItEnds() throws Exception {
    recordOldBroker();
    MeterRegistry metrics = new SimpleMeterRegistry();
    try (Bowline measured = Bowline.at(to).metrics(metrics).connect()) {
      billing(measured);
      relay(measured);
      Patience.until("both wait", () -> onHold(metrics).equals(List.of(1.0, 1.0)));
      assertSays(ExitStatus.OK, "continues", move("--old-is-gone"));
      Patience.until("both work", () -> onHold(metrics).equals(List.of(0.0, 0.0)));
    }
  }

  @Test
  void aServiceThatAcceptsAChangeContinuesAndRecordsItsBroker() throws Exception {
    recordOldBroker();
    try (Bowline accepting = Bowline.at(to).acceptBrokerChange(true).connect()) {
      accepting.admin().ensure(ORDERS);
      assertEquals(Health.Status.UP, billing(accepting).health().status());
      relay(accepting);
      order("orders", "2");
      awaitHandled("1", "2");
      awaitSent();
    }

    billing(fresh);
    relay(fresh);
    order("orders", "3");
    awaitHandled("1", "2", "3");
    assertEquals(Health.Status.DEGRADED, billing(old).health().status());
  }

  private Bowline accepting(String address) {
    Bowline bowline = Bowline.at(address).acceptBrokerChange(true).connect();
    connections.add(bowline);
    bowline.admin().ensure(ORDERS);
    return bowline;
  }

  /** Otherwise the relays would share the lanes, and send some keys to each broker. */
  @Test
  void instancesThatAcceptAChangeYieldToThoseThatStartOnAnotherBroker() throws Exception {
    Bowline first = accepting(from);
    ReliableConsumer before = billing(first);
    OutboxRelay oldRelay = relay(first);
    order("orders", "first");
    awaitHandled("first");

    Bowline mirror = accepting(to);
    mirror.admin().ensure(TopicSpec.of("refunds"));
    billing(mirror);
    OutboxRelay newRelay = relay(mirror);

    Patience.until(
        "the later relay has all lanes",
        () -> newRelay.lanes() == outbox.lanes(),
        () -> oldRelay.lanes() + " lanes on the earlier broker, " + oldRelay.health());
    order("refunds", "a topic that the earlier relay does not know");
    order("orders", "second");
    awaitHandled("first", "second");
    awaitSent();
    Patience.until("the consumer waits", () -> before.health().reason().startsWith("it waits"));
    assertTrue(oldRelay.health().toString().contains("has started there later"));
    assertTrue(records(database).readAll().stream().allMatch(one -> one.isOn(identity(mirror))));
  }

  private static BrokerIdentity identity(Bowline of) {
    return BrokerMoveEndpoint.of(of).identity();
  }

  /** Their connections may lead to both clusters. */
  @Test
  void instancesThatAcceptAChangeNeedARestartOnceTheyReconnectToAnotherCluster() throws Exception {
    Bowline running = accepting(from);
    ReliableConsumer billing = billing(running);
    OutboxRelay relay = relay(running);
    order("orders", "1");
    awaitHandled("1");
    awaitSent();

    IdentifiedMemory.REPLACED.put("old" + run, "new" + run);
    Connected.of(running).config().events().restored("consuming");

    Patience.until(
        "both wait",
        () ->
            billing.health().reason().endsWith("restart it")
                && relay.health().toString().contains("restart it"),
        () -> billing.health() + ", " + relay.health());
    running.close();
    Bowline restarted = accepting(from);
    billing(restarted);
    relay(restarted);
    order("orders", "2");
    awaitHandled("1", "2");
  }

  @Test
  void anAcceptedChangeDoesNotUndoAMove() throws Exception {
    recordOldBroker();
    assertSays(ExitStatus.OK, "Moved", move());
    try (Bowline accepting = Bowline.at(from).acceptBrokerChange(true).connect()) {
      assertTrue(billing(accepting).health().reason().contains("Deploy this service"));
    }
  }

  @Test
  void aDeletedTopicKeepsNoRelayOnTheOldBroker() throws Exception {
    recordOldBroker();
    TopicBrokerPlacement deleted =
        new TopicBrokerPlacement(
            TopicBrokerPlacement.GroupOrOutbox.outbox("shop"),
            "deleted",
            TopicBrokerPlacement.MoveState.SETTLED,
            identity(old),
            8,
            null,
            Set.of());
    records(database).compareAndSet(null, deleted);
    assertSays(ExitStatus.OK, "Moved", move());

    OutboxRelay late = relay(old);

    Patience.until(
        "it works or waits",
        () -> late.lanes() > 0 || late.health().toString().contains("Deploy this service"));
    assertEquals(0, late.lanes());
    assertSays(ExitStatus.OK, "You may switch it off", move());
  }

  @Test
  void aStoppedGroupHoldsNoRelay() throws Exception {
    billing(old).close();
    relay(old);
    order("orders", "1");
    awaitSent();

    Result waited = move("--wait=1ms");

    assertSays(ExitStatus.PROBLEMS_FOUND, "which has no consumer", waited);
    assertTrue(
        records(database).readAll().stream()
            .allMatch(one -> one.state() == TopicBrokerPlacement.MoveState.SETTLED));
  }

  @Test
  void aCancellationNamesWhatIsOnTheNewBroker() {
    billing(old).close();
    send(old, "anna", "1");
    assertSays(ExitStatus.PROBLEMS_FOUND, "Nothing has been moved", move("--wait=1ms"));
    assertSays(ExitStatus.OK, "\"fine\" : true", move("--cancel", "--json"));

    send(fresh, "till", "2");
    assertSays(ExitStatus.PROBLEMS_FOUND, "identified://new: up to 1 message", move("--cancel"));

    InMemoryBroker.named("new" + run).kill();
    assertSays(ExitStatus.OK, "UNVERIFIABLE", move("--cancel", "--timeout=1s"));
  }

  @Test
  void groupsThatCannotBeListedWithholdTheVerdict() {
    old.admin().ensure(ORDERS.groups("nightly"));
    billing(old).close();
    Function<String, Result> unlisted =
        option -> moveFrom(from + "&unlisted=true", store, "--group=billing", option);

    assertSays(ExitStatus.OK, "Not everything could be checked", unlisted.apply("--dry-run"));
    assertSays(ExitStatus.OK, "cannot be listed", unlisted.apply("--by=me"));
    assertSays(ExitStatus.INCONCLUSIVE, "\"status\" : \"UNVERIFIABLE\"", unlisted.apply("--json"));
    assertFalse(unlisted.apply("--by=me").out().contains("You may switch it off"));
  }

  @Test
  void aSkippedGroupWithholdsTheVerdict() {
    old.admin().ensure(ORDERS.groups("nightly"));
    billing(old).close();
    assertSays(ExitStatus.OK, "Moved", move("--skip-group=nightly"));
    assertSays(ExitStatus.OK, "check what is UNVERIFIABLE", move("--skip-group=nightly"));
  }

  @Test
  void theDeadLettersOfATopicThatStaysStayToo() {
    billing(old).close();
    try (ReliableProducer producer = old.producer("plain").open()) {
      for (String origin : List.of("payments", "orders", "payments")) {
        producer
            .send(
                Message.to("dead")
                    .key("anna")
                    .text("bad")
                    .header(DeadLetterHeaders.GROUP, "billing")
                    .header(DeadLetterHeaders.TOPIC, origin))
            .join();
      }
    }

    assertSays(ExitStatus.OK, "with 1 dead letter\n", move());

    assertEquals(List.of(2L, 1L), List.of(letters(old), letters(fresh)));
    assertSays(ExitStatus.OK, "Keep it running for payments", move());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTopicThatHasOnlyUnsentMessagesMustBeNamed(boolean scheduled) throws Exception {
    recordOldBroker();
    old.admin().ensure(TopicSpec.of("reminders"));
    JdbcOutbox scheduling = outbox.scheduling();
    Message reminder = Message.to("reminders").key("anna").text("2");
    scheduling.inTransaction(connection ->
        scheduled
            ? scheduling.schedule(connection, reminder, Instant.now().plusSeconds(3_600))
            : scheduling.append(connection, reminder));

    assertSays(ExitStatus.PROBLEMS_FOUND, "also sends to topic reminders", move());
    assertSays(
        ExitStatus.PROBLEMS_FOUND,
        "also sends to topic orders",
        Shell.run("move", from, to, "reminders", "--store", store));
  }
}
