// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.transport.engine.WatermarkTopics.nameFor;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.WatermarkLedger;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A shop with an outbox and a billing service with an inbox, which share only the broker. */
final class TwoTeams implements AutoCloseable {
  static final int LANES = 4;

  /** The brokers, with short waits for late messages. */
  enum Broker {
    KAFKA,
    RABBITMQ,
    ROCKETMQ;

    static final String ROCKET_OPTIONS = "&await=1s&invisible=10s";

    String address() {
      return switch (this) {
        case KAFKA -> Servers.kafka().address();
        case RABBITMQ -> Servers.rabbitmq().address().replaceFirst("\\?.*", "") + "?heartbeat=3";
        case ROCKETMQ -> Servers.rocketmq().address() + ROCKET_OPTIONS;
      };
    }
  }

  record Names(String topic, String group) {
    static Names random() {
      return new Names("orders" + UUID.randomUUID(), "billing" + UUID.randomUUID());
    }
  }

  /** The broker's address for its owner, for whoever creates the topics, and for each team. */
  record Logins(String owner, String creator, String shop, String billing) {
    static Logins allAt(String address) {
      return new Logins(address, address, address, address);
    }
  }

  final String topic;
  final String group;
  final Logins logins;
  final Set<String> handled = ConcurrentHashMap.newKeySet();
  final Set<Gap> reported = ConcurrentHashMap.newKeySet();
  final Bowline shop;
  final Bowline billing;

  /** Has all rights. */
  final Transport plain;

  final HikariDataSource shopTables;
  final HikariDataSource billingTables;

  /** For the members that start from now on. They check watermarks ten times as often. */
  Duration reconcileEvery = Duration.ofSeconds(5);

  final JdbcOutbox outbox;
  private final List<JdbcInbox> inboxes = new ArrayList<>();

  TwoTeams(Broker broker) throws SQLException {
    this(broker, Names.random(), Logins.allAt(broker.address()));
  }

  TwoTeams(Broker broker, Names names, Logins logins) throws SQLException {
    this.topic = names.topic();
    this.group = names.group();
    this.logins = logins;
    boolean shopHasPostgres = broker != Broker.RABBITMQ;
    shopTables = newDatabase(shopHasPostgres);
    billingTables = newDatabase(!shopHasPostgres);
    outbox = JdbcOutbox.in(shopTables, "shop");
    shop = Patience.connect(logins.shop());
    billing = Patience.connect(logins.billing());
    plain = Transports.open(Patience.config(logins.owner()));
  }

  /** Each team has a login with only the rights that the broker's page in the manual names. */
  static TwoTeams withManualRights(Broker broker) throws Exception {
    Names names = Names.random();
    return new TwoTeams(broker, names, new ManualRights(names, true).createOn(broker));
  }

  /** As {@link #withManualRights}, by the manual of 2.0.0. */
  static TwoTeams withRightsOfLastRelease(Broker broker) throws Exception {
    Names names = Names.random();
    return new TwoTeams(broker, names, new ManualRights(names, false).createOn(broker));
  }

  private static HikariDataSource newDatabase(boolean isPostgres) throws SQLException {
    String name = "team_" + UUID.randomUUID().toString().replace('-', '_');
    String server = (isPostgres ? Servers.postgres() : Servers.mariaDb()).address();
    try (Connection connection = DriverManager.getConnection(server);
        Statement statement = connection.createStatement()) {
      statement.execute((isPostgres ? "create schema " : "create database ") + name);
    }
    HikariDataSource pool = new HikariDataSource();
    pool.setMinimumIdle(1);
    pool.setJdbcUrl(
        isPostgres
            ? server + "&currentSchema=" + name
            : server.replaceFirst("(//[^/]+/)[^?]*", "$1" + name));
    JdbcSchema.of(pool).create();
    return pool;
  }

  TopicSpec spec() {
    return TopicSpec.of(topic).lanes(LANES).groups(group).deadLetters(topic + "-dead");
  }

  /** Creates the topics and the group with the creator's login. */
  void ensure() {
    try (Transport creator = Transports.open(Patience.config(logins.creator()))) {
      creator.admin().ensure(spec());
    }
  }

  OutboxRelay startRelay() {
    return startRelay(true);
  }

  OutboxRelay startRelay(boolean publishesWatermarks) {
    return OutboxRelay.of(outbox, shop.producer("shop"))
        .publishWatermarks(publishesWatermarks)
        .start();
  }

  /** Starts a member that fails at "bad" and "failing". Any other group starts at the end. */
  ReliableConsumer startMember(String ofGroup) {
    return startMember(ofGroup, builder -> builder.onGap(reported::add));
  }

  ReliableConsumer startMember(String ofGroup, UnaryOperator<ConsumerBuilder> settings) {
    JdbcInbox inbox = JdbcInbox.in(billingTables, ofGroup).reconcileEvery(reconcileEvery).open();
    inboxes.add(inbox);
    var builder = settings.apply(billing.consumer(topic, ofGroup).concurrency(2));
    return (ofGroup.equals(group) ? builder.deadLetters(topic + "-dead") : builder.fromNewest())
        .start(
            inbox.handler((order, _) -> {
              if (ofGroup.equals(group)) {
                handled.add(order.id());
                if (order.id().startsWith("failing")) {
                  throw new IllegalStateException("a partner is away");
                }
                if (order.id().startsWith("bad")) {
                  throw new Unprocessable("a bug");
                }
              }
            }));
  }

  /** Sends an order to each of these lanes, and waits until the broker has confirmed them. */
  List<String> send(String kind, int... lanes) {
    List<String> ids = IntStream.of(lanes).mapToObj(lane -> append(kind, lane)).toList();
    Patience.until("the outbox is empty", () -> outbox.pending(1).rows() == 0);
    return ids;
  }

  /** Appends an order whose tag is its kind, and returns its id. */
  String append(String kind, int lane) {
    String id = kind + UUID.randomUUID();
    Message order = Message.to(topic).key(keyOf(lane)).id(id).tag(kind).text(id);
    try {
      outbox.inTransaction(connection -> outbox.append(connection, order));
    } catch (Exception failure) {
      throw new IllegalStateException("Appending " + id, failure);
    }
    return id;
  }

  static String keyOf(int lane) {
    return IntStream.range(0, 100)
        .mapToObj(n -> "key" + n)
        .filter(one -> Lanes.of(one, LANES) == lane)
        .findFirst()
        .orElseThrow();
  }

  void awaitHandled(List<String> ids) {
    Patience.until("the orders are handled", () -> handled.containsAll(ids));
  }

  /** Waits until the group's record is older than the margin for the clocks of senders. */
  void awaitUnbrokenRecord() {
    awaitWatermarkQueue(group);
    Patience.until(
        "the margin for clocks has passed",
        () -> ledger(group).readUnbrokenSince() < Instant.now().toEpochMilli());
  }

  /** On RabbitMQ, watermarks reach a group only once a member has created its queue for them. */
  void awaitWatermarkQueue(String ofGroup) {
    Patience.until(
        "the group can get watermarks",
        () -> {
          try {
            return plain.admin().backlog(nameFor(topic), nameFor(ofGroup)).messages() >= 0;
          } catch (TransportException _) {
            return false;
          }
        });
  }

  void awaitGaps(String... expected) {
    Patience.until(
        "the gaps are " + List.of(expected),
        () -> gaps(group).equals(List.of(expected)),
        () -> gaps(group));
  }

  /** Removes records behind the back of a stopped group, which to it is a loss at the broker. */
  List<Delivery> lose(String ofTopic, String ofGroup, int atLeast) {
    LaneListener ignored =
        new LaneListener() {
          @Override
          public void assigned(Set<Integer> lanes) {}

          @Override
          public void revoking(Set<Integer> lanes) {}

          @Override
          public void lost(Set<Integer> lanes) {}
        };
    List<Delivery> taken = new ArrayList<>();
    try (Subscription thief =
        plain.subscribe(new SubscriptionSpec(ofTopic, ofGroup, 100), ignored)) {
      Patience.until(
          "the records are removed",
          () -> {
            List<Delivery> polled = thief.poll(100, Duration.ofMillis(300));
            polled.forEach(thief::accept);
            taken.addAll(polled);
            return polled.isEmpty() && taken.size() >= atLeast;
          });
    }
    return taken;
  }

  WatermarkLedger ledger(String ofGroup) {
    return new WatermarkLedger(JdbcGapStore.in(billingTables), topic, ofGroup);
  }

  /** How many numbers the watermarks that a group has read cover. */
  long confirmed(String ofGroup) {
    return ledger(ofGroup).readWatermarks().stream().mapToLong(one -> one.highest()).sum();
  }

  /** The saved gaps of a group, also suspected ones, as "lane:first-last STATE". */
  List<String> gaps(String ofGroup) {
    return JdbcGapStore.in(billingTables).gaps(topic, ofGroup).stream()
        .map(gap -> "%d:%d-%d %s".formatted(gap.lane(), gap.from(), gap.to(), gap.state()))
        .sorted()
        .toList();
  }

  /** The commands that {@code bowline gaps} prints with billing's database alone. */
  List<String> readRepairCommands() {
    return Shell.run("gaps", billingTables.getJdbcUrl(), topic, group)
        .out()
        .lines()
        .map(String::strip)
        .filter(line -> line.startsWith("bowline repair"))
        .toList();
  }

  String readRepairCommand() {
    return readRepairCommands().getFirst();
  }

  /** Runs a printed command with the shop's database and its login at the broker. */
  Shell.Result runAsShop(String command) {
    Map<String, String> variables =
        Map.of("\"$BROKER\"", logins.shop(), "\"$OUTBOX_STORE\"", shopTables.getJdbcUrl());
    return Shell.run(
        Shell.patient(
            Stream.of(command.split(" "))
                .skip(1)
                .map(word -> variables.getOrDefault(word, word))
                .toArray(String[]::new)));
  }

  @Override
  public void close() {
    billing.close();
    shop.close();
    plain.close();
    inboxes.forEach(JdbcInbox::close);
    billingTables.close();
    shopTables.close();
  }
}
