// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.database.JpaServiceIT;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A consumer with one handler and an inbox, whose sockets are {@link CountedSockets}. It lends a
 * story the next call that has begun ahead of its inbox row.
 */
public final class InboxBacklog implements AutoCloseable {
  /** The timeout of the inbox, and so the length of a pause of its look-ahead. */
  public static final Duration TIMEOUT = Duration.ofSeconds(2);

  static final String TOPIC = "orders";
  static final String GROUP = "billing";

  final InMemoryBroker broker = InMemoryBroker.named("backlog-" + UUID.randomUUID());
  final List<Call> calls = new CopyOnWriteArrayList<>();

  volatile List<Message> lastBurst = List.of();

  private final Bowline bowline = Bowline.connect(broker.address());
  private final ReliableProducer producer;
  private final ReliableConsumer consumer;
  private final JdbcInbox inbox;
  private final InboxHandler filler;
  private final int roundTripsBetweenCallsAhead;
  private final AtomicReference<@Nullable InboxHandler> nextStory = new AtomicReference<>();
  private final AtomicInteger sentCount = new AtomicInteger();
  private final Map<Thread, Integer> roundTripsAtLastEnd = new ConcurrentHashMap<>();

  /**
   * A call of the handler.
   *
   * @param roundTrips those of its thread since the end of the previous call, and up to its own end
   */
  record Call(Received message, boolean isAhead, int roundTrips, long startNanos) {}

  /**
   * Starts the consumer.
   *
   * @param filler handles the messages that no story takes, and begins with a plain statement
   */
  public InboxBacklog(String database, JdbcInbox inbox, InboxHandler filler) {
    this.inbox = inbox;
    this.filler = filler;
    // The commit, and on MariaDB the end of auto-commit.
    roundTripsBetweenCallsAhead = database.equals("MariaDB") ? 2 : 1;
    bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(2).groups(GROUP).deadLetters("dead"));
    producer = bowline.producer("shop").open();
    ConsumerBuilder builder = bowline.consumer(TOPIC, GROUP).concurrency(1).deadLetters("dead");
    ConsumerInternals.of(builder).setBackoff(Duration.ofMillis(1), Duration.ofMillis(1));
    consumer = builder.start(inbox.handler(this::handle));
  }

  /**
   * The address of an empty schema, with counted sockets. Skips the test on a server without a
   * look-ahead.
   */
  public static String emptySchema(String database) {
    assumeFalse(
        database.equals("PostgreSQL") && isPostgres13(), "PostgreSQL 13 takes no commit scripts");
    return JpaServiceIT.emptySchema(database)
        + (database.equals("MariaDB") ? "&socketFactory=" + CountedSockets.class.getName() : "");
  }

  private static boolean isPostgres13() {
    var server = new JdbcTemplate(new DriverManagerDataSource(Servers.postgres().address()));
    return String.valueOf(server.queryForObject("show server_version", String.class))
        .startsWith("13.");
  }

  private void handle(Received message, Connection connection) throws Exception {
    long start = System.nanoTime();
    int before = roundTripsAtLastEnd.getOrDefault(Thread.currentThread(), -100);
    boolean isAhead = CountedSockets.roundTrips() - before == roundTripsBetweenCallsAhead;
    InboxHandler story = isAhead ? nextStory.getAndSet(null) : null;
    try {
      (story == null ? filler : story).handle(message, connection);
    } finally {
      calls.add(new Call(message, isAhead, CountedSockets.roundTrips() - before, start));
      // The rollback of a story may take fewer round trips than a commit.
      roundTripsAtLastEnd.put(
          Thread.currentThread(), story == null ? CountedSockets.roundTrips() : -100);
    }
  }

  /** Has so many messages wait, and returns their calls once all are acknowledged. */
  List<Call> handleBurst(int size, UnaryOperator<Message> change) {
    calls.clear();
    consumer.pause();
    List<Message> burst =
        IntStream.range(0, size)
            .map(_ -> sentCount.incrementAndGet())
            .mapToObj(number -> Message.to(TOPIC).id("m" + number).text("" + number))
            .map(change)
            .toList();
    lastBurst = burst;
    burst.stream().map(producer::send).toList().forEach(receipt -> receipt.join());
    consumer.resume();
    Patience.until("the burst is handled", () -> broker.unaccepted(TOPIC, GROUP) == 0);
    return List.copyOf(calls);
  }

  static Message withKey(Message message) {
    return message.key("key-" + Math.floorMod(message.id().hashCode(), 20));
  }

  /** Runs a story in a call that has begun ahead, and returns the calls of that burst. */
  List<Call> runAheadAndListCalls(InboxHandler story) {
    nextStory.set(story);
    Patience.until(
        "a call begins ahead of its row",
        () -> !handleBurst(16, InboxBacklog::withKey).isEmpty() && nextStory.get() == null);
    return List.copyOf(calls);
  }

  /** Runs a story in a call that has begun ahead. A repetition of that call is a filler's. */
  public void runAhead(InboxHandler story) {
    var _ = runAheadAndListCalls(story);
  }

  /** Runs a story behind its inbox row, as outside a backlog. A repetition is a filler's. */
  public void runBehindRow(InboxHandler story) throws Exception {
    AtomicReference<InboxHandler> next = new AtomicReference<>(story);
    inbox
        .handler((message, connection) -> next.getAndSet(filler).handle(message, connection))
        .handle(received("m" + sentCount.incrementAndGet()));
  }

  static Received received(String id) {
    return Received.of(new Received.Origin(TOPIC, 0, "0", id), "key", Map.of(), new byte[0]);
  }

  @Override
  public void close() {
    bowline.close();
  }
}
