// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static io.bowline.examples.FailingTopic.FAILING;
import static io.bowline.examples.FailingTopic.HEALTHY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.examples.Breakpoint.Step;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.BrokerFault;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Members and the database of their retry store fail: nothing is lost, and the first successes of
 * each key are in order. Each {@link Step} has a topic and a member, so that one fault hits all.
 */
@SuppressWarnings("NullAway.Init") // each test begins by creating its topics
final class RetryStoreFaultsIT {
  private static final int FOLLOWERS = 5;

  /** The brokers, with settings by which they notice a dead member soon. */
  enum Broker {
    KAFKA,
    RABBITMQ,
    ROCKETMQ;

    String address() {
      return switch (this) {
        case KAFKA -> Servers.kafka().address();
        case RABBITMQ -> Servers.rabbitmq().address();
        case ROCKETMQ -> Servers.rocketmq().address();
      };
    }

    TransportConfig config() {
      return Patience.config(address())
          .properties(
              switch (this) {
                case KAFKA -> Map.of("session.timeout.ms", "6000", "heartbeat.interval.ms", "500");
                case RABBITMQ -> Map.of("heartbeat", "3");
                case ROCKETMQ -> Map.of("invisible", "10s", "await", "1s");
              });
    }
  }

  enum Outage {
    KILLED,
    FROZEN,
    CUT_OFF,
    /** A commit succeeds, and its member does not learn that. */
    ANSWERS_LOST
  }

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final List<FailingTopic> topics = new ArrayList<>();
  private final Map<String, Integer> sent = new HashMap<>();
  private final HikariDataSource pool = new HikariDataSource();
  private @TempDir Path folder;
  private BrokerServer database;
  private Broker broker;
  private Bowline bowline;
  private ReliableProducer producer;

  @BeforeEach
  void startDatabase() {
    database = closedAtEnd(LocalPostgres.startNew());
    closedAtEnd(pool).setJdbcUrl(database.address());
    pool.setMaximumPoolSize(1);
    JdbcSchema.of(pool).create();
  }

  @AfterEach
  void close() {
    topics.forEach(FailingTopic::proceed);
    Assertions.assertAll(opened.stream().<Executable>map(one -> one::close));
  }

  @Test
  void aMemberThatIsKilledAroundTheCommitLosesNothing() {
    createTopics(Broker.KAFKA, Step.BEFORE_COMMIT, Step.AFTER_COMMIT);
    stoppedProcess().kill();
    anotherMemberTakesOver();
    assertAllHandledInOrder();
  }

  @Tag("long")
  @Execution(CONCURRENT)
  @ParameterizedTest(name = "killed member on {0}")
  @EnumSource
  void aMemberThatIsKilledAtAnyStepLosesNothing(Broker on) {
    createTopics(on, Step.values());
    stoppedProcess().kill();
    anotherMemberTakesOver();
    assertAllHandledInOrder();
  }

  @Tag("long")
  @Execution(CONCURRENT)
  @ParameterizedTest(name = "frozen member on {0}")
  @EnumSource
  void aMemberThatIsFrozenAtAnyStepHoldsUpNoOtherAndOvertakesNothing(Broker on) {
    createTopics(on, Step.values());
    ChildJvm frozen = stoppedProcess();
    frozen.pause();
    anotherMemberTakesOver();
    topics.forEach(FailingTopic::proceed);
    frozen.resume();
    topics.forEach(this::sendMore);
    awaitEach("the healthy key is handled", topic -> isHandled(topic, HEALTHY));
    assertAllHandledInOrder();
  }

  static Stream<Arguments> outages() {
    return Stream.of(Broker.values())
        .flatMap(on -> Stream.of(Outage.values()).map(outage -> Arguments.of(on, outage)));
  }

  @Tag("long")
  @Execution(CONCURRENT)
  @ParameterizedTest(name = "database {1} on {0}")
  @MethodSource("outages")
  void aDatabaseThatFailsAtAnyStepShowsInHealthAndLosesNothing(Broker on, Outage outage) {
    createTopics(on, Step.values());
    RetryingService service = service();
    List<ReliableConsumer> members = topics.stream().map(service::startUntilStep).toList();
    reachSteps();
    during(
        outage,
        () -> {
          topics.forEach(FailingTopic::proceed);
          topics.forEach(this::sendMore);
          members.forEach(member -> awaitDegraded(member, "the retry store has"));
          if (on != Broker.ROCKETMQ) { // where each poll needs the store
            awaitEach("the healthy key is handled", topic -> isHandled(topic, HEALTHY));
          }
        });
    anyMemberContinues();
    assertAllHandledInOrder();
    members.forEach(member ->
        Patience.until(
            "it is UP", () -> member.health().status() == Health.Status.UP, member::health));
  }

  @Tag("long")
  @Execution(CONCURRENT)
  @ParameterizedTest(name = "unreachable store on {0}")
  @EnumSource
  void anUnreachableStoreLeavesMessagesAtTheBroker(Broker on) {
    FailingTopic topic = createTopics(on, Step.BEFORE_COMMIT);
    ReliableConsumer member = service().start(topic, builder -> builder);
    send(topic, FAILING, 2);
    awaitEach("the key is stored", this::isHandledOrStored);
    during(
        Outage.CUT_OFF,
        () -> {
          send(topic, FAILING, FOLLOWERS);
          awaitDegraded(member, "the retry store has");
          assertLeavesAtTheBroker(member, topic);
        });
    anotherMemberTakesOver();
    assertAllHandledInOrder();
  }

  @Tag("long")
  @Execution(CONCURRENT)
  @ParameterizedTest(name = "full store on {0}")
  @EnumSource
  void aFullStoreLeavesMessagesAtTheBrokerAndIsDrained(Broker on) {
    FailingTopic topic = createTopics(on, Step.BEFORE_COMMIT);
    ReliableConsumer member = service().start(topic, builder -> builder.maxStored(10, 3));
    send(topic, FAILING, 1 + 3 + FOLLOWERS);
    awaitDegraded(member, "the retry store is full");
    assertLeavesAtTheBroker(member, topic);
    assertEquals(3, stored(topic).summary().messages());
    service().start(topic, builder -> builder.maxStored(10, 3));
    assertAllHandledInOrder();
  }

  private <T extends AutoCloseable> T closedAtEnd(T resource) {
    opened.push(resource);
    return resource;
  }

  /** Creates a topic with one lane for each step, and returns the first. */
  private FailingTopic createTopics(Broker on, Step... steps) {
    broker = on;
    bowline = closedAtEnd(Patience.connect(on.address()));
    producer = closedAtEnd(bowline.producer("shop").open());
    for (Step step : steps) {
      FailingTopic topic = new FailingTopic(folder.resolve("waits-" + UUID.randomUUID()), step);
      bowline.admin().ensure(TopicSpec.of(topic.name()).lanes(1).groups(topic.group()));
      topics.add(topic);
    }
    return topics.getFirst();
  }

  private BrokerServer.Proxied proxied() {
    return database.proxied().orElseThrow();
  }

  private RetryingService service() {
    return closedAtEnd(new RetryingService(broker.config(), proxied().address()));
  }

  private StoredKeys stored(FailingTopic topic) {
    return JdbcRetryStore.in(pool).keys(topic.name(), topic.group());
  }

  /** A process whose members have each reached their step. */
  private ChildJvm stoppedProcess() {
    ChildJvm process =
        RetryingService.inProcess(broker.address(), broker.config(), database.address(), topics);
    opened.push(process::kill);
    reachSteps();
    return process;
  }

  /** The last steps are taken together, since PostgreSQL ends a transaction that stands for 5 s. */
  private void reachSteps() {
    for (FailingTopic topic : topics) {
      send(topic, FAILING, topic.step().followsRetry() ? 2 + FOLLOWERS : 1);
    }
    awaitEach("the first messages are handled or stored", this::isHandledOrStored);
    for (FailingTopic topic : topics) {
      if (topic.step().followsRetry()) {
        topic.repair();
      } else {
        send(topic, FAILING, 1 + FOLLOWERS);
      }
    }
    awaitEach("the member has reached its step", FailingTopic::isStopped);
  }

  private void anotherMemberTakesOver() {
    RetryingService service = service();
    topics.forEach(topic -> service.start(topic, builder -> builder));
    anyMemberContinues();
  }

  /** Later messages of the failing key would succeed, if a member let them overtake. */
  private void anyMemberContinues() {
    topics.forEach(this::sendMore);
    awaitEach("the healthy key is handled", topic -> isHandled(topic, HEALTHY));
    awaitEach(
        "the failing key is stored, or handled if it is repaired",
        topic ->
            topic.step().followsRetry() ? isHandled(topic, FAILING) : isHandledOrStored(topic));
  }

  private void during(Outage outage, Runnable test) {
    FaultProxy proxy = proxied().proxy();
    BrokerFault fault =
        switch (outage) {
          case KILLED -> BrokerFault.of(database::kill, database::start);
          case FROZEN -> BrokerFault.of(database::pause, database::resume);
          case CUT_OFF ->
              BrokerFault.of(
                  () -> {
                    proxy.refuseConnections();
                    proxy.cutAll();
                  },
                  proxy::acceptConnections);
          case ANSWERS_LOST -> BrokerFault.of(proxy::dropAnswers, proxy::cutAll);
        };
    fault.strike();
    try {
      test.run();
    } finally {
      fault.heal();
    }
  }

  private void sendMore(FailingTopic topic) {
    send(topic, FAILING, FOLLOWERS);
    send(topic, HEALTHY, 1);
  }

  private void send(FailingTopic topic, String key, int count) {
    int last = sent.merge(topic.name() + key, count, Integer::sum);
    List<Message> messages =
        IntStream.rangeClosed(last - count + 1, last)
            .mapToObj(number -> Message.to(topic.name()).key(key).text("" + number))
            .toList();
    assertEquals(List.of(), producer.sendAll(messages).join().unconfirmed());
  }

  /** How many messages of a key have not succeeded yet; fails if one has overtaken another. */
  private int left(FailingTopic topic, String key) {
    List<Integer> handled = topic.handled(key);
    List<Integer> inOrder = IntStream.rangeClosed(1, handled.size()).boxed().toList();
    assertEquals(inOrder, handled, "first successes of " + key + " at " + topic.step());
    return sent.getOrDefault(topic.name() + key, 0) - handled.size();
  }

  private boolean isHandled(FailingTopic topic, String key) {
    return left(topic, key) == 0;
  }

  private boolean isHandledOrStored(FailingTopic topic) {
    Stream<String> ids =
        stored(topic).messages(FAILING, 1_000).stream().map(row -> row.content().id());
    return ids.distinct().count() >= left(topic, FAILING);
  }

  private void assertLeavesAtTheBroker(ReliableConsumer member, FailingTopic topic) {
    member.close(Duration.ZERO);
    Supplier<Long> backlog = () -> bowline.admin().backlog(topic.name(), topic.group()).messages();
    Patience.until("the followers are at the broker", () -> backlog.get() >= FOLLOWERS, backlog);
  }

  private void assertAllHandledInOrder() {
    topics.forEach(FailingTopic::repair);
    awaitEach("all is handled", topic -> isHandled(topic, FAILING) && isHandled(topic, HEALTHY));
    awaitEach("the store is empty", topic -> stored(topic).summary().messages() == 0);
  }

  private static void awaitDegraded(ReliableConsumer member, String reason) {
    Patience.until(
        "it is DEGRADED because " + reason,
        () -> {
          Health health = member.health();
          return health.status() == Health.Status.DEGRADED
              && health.reasons().toString().contains(reason);
        },
        member::health);
  }

  private void awaitEach(String what, Predicate<FailingTopic> holds) {
    topics.forEach(topic -> Patience.until(what, () -> holds.test(topic), () -> topic));
  }
}
