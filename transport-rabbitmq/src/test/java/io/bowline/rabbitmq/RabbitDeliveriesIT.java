// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How many messages a member takes, and what their deliveries cost under a delivery limit. */
class RabbitDeliveriesIT {
  private static final Map<String, Object> LIMIT_OF_TWO =
      Map.of("x-queue-type", "quorum", "x-single-active-consumer", true, "x-delivery-limit", 2);

  private final RabbitEnvironment env = new RabbitEnvironment(server());
  private final Bowline bowline = Patience.connect(env.server().address());
  private final Set<String> handled = ConcurrentHashMap.newKeySet();

  BrokerServer server() {
    return Servers.rabbitmq();
  }

  @AfterEach
  void close() {
    bowline.close();
    env.close();
  }

  /** A look at some of the letters that another look returned must not put them behind the rest. */
  @Test
  void allDeadLettersAreListedAndKeepTheirOrder() throws Exception {
    int count = Boolean.getBoolean("bowline.long") ? 60_000 : 5_000;
    String dead = env.topic();
    List<String> ids = deadLetters(count, 1_000);

    var summary = bowline.replay(dead, "g").summary(Patience.limit());
    assertTrue(summary.complete(), summary::toString);
    assertEquals(count, summary.letters());
    // Like an earlier release, this returns some letters behind the others.
    try (var plain = env.plainChannel()) {
      AtomicInteger fetched = new AtomicInteger();
      plain.basicQos(3);
      plain.basicConsume(
          RabbitNames.queue(dead, "g.replay", 0), (_, _) -> fetched.incrementAndGet(), _ -> {});
      Patience.until("three are fetched", () -> fetched.get() == 3);
    }
    for (int limit : List.of(3, count)) {
      List<String> listed = new ArrayList<>();
      bowline
          .replay(dead, "g")
          .limit(limit)
          .read(Patience.limit(), letter -> listed.add(letter.text().strip()));
      assertIterableEquals(ids.subList(0, limit), listed);
    }

    List<String> discarded = new ArrayList<>();
    bowline.replay(dead, "g").all().discard(Patience.limit(), discarded::add);
    assertEquals(count, discarded.size());
  }

  /** The letters exceed both the prefetch and the memory of a reader. */
  @Test
  void readersWithoutTemporaryFilesKeepTheOrderOfDeadLetters() throws Exception {
    String dead = env.topic();
    List<String> ids = deadLetters(500, 100_000);
    assertTrue(bowline.replay(dead, "g").summary(Patience.limit()).complete());
    String address = env.server().address() + "&prefetch.disk.mib=0";
    List<String> listed = new ArrayList<>();
    List<String> discarded = new ArrayList<>();

    try (Bowline narrow = Patience.connect(address)) {
      var partial =
          narrow
              .replay(dead, "g")
              .quiet(Duration.ofSeconds(1))
              .read(Patience.limit(), letter -> listed.add(letter.text().strip()));
      assertTrue(String.valueOf(partial.trouble()).contains("temporary files"), partial::toString);
      narrow.replay(dead, "g").all().discard(Patience.limit(), discarded::add);
    }

    assertIterableEquals(ids.subList(0, listed.size()), listed);
    assertIterableEquals(ids, discarded);
  }

  /** Returns their ids, with which their bodies begin too. */
  private List<String> deadLetters(int count, int bytes) throws Exception {
    bowline.admin().ensure(TopicSpec.of(env.topic()).lanes(1).groups(TopicSpec.replayGroup("g")));
    List<String> ids = IntStream.range(0, count).mapToObj(i -> "letter-" + i).toList();
    var channel = env.plainChannel();
    channel.confirmSelect();
    for (String id : ids) {
      var properties =
          RabbitEnvironment.persistent(id)
              .builder()
              .headers(Map.of(DeadLetterHeaders.GROUP, "g", DeadLetterHeaders.TOPIC, "orders"));
      byte[] body = (id + " ".repeat(bytes)).getBytes(StandardCharsets.UTF_8);
      channel.basicPublish(env.topic(), "0", properties.build(), body);
    }
    channel.waitForConfirmsOrDie(Patience.limit().toMillis());
    return ids;
  }

  @Test
  void slowHandlersLeaveTheBacklogInTheBroker() {
    env.ensure(1);
    send(0, 500, i -> "k" + i);
    CompletableFuture<Void> work = new CompletableFuture<>();
    AtomicInteger calls = new AtomicInteger();
    ReliableConsumer consumer =
        consumer()
            .concurrency(40)
            .startAsync(_ -> {
              calls.incrementAndGet();
              return work;
            });
    Patience.until("every handler has a message", () -> calls.get() == 40, calls::get);
    Patience.until("the broker has the rest", () -> backlog() >= 300, this::backlog);
    work.complete(null);
    Patience.until("all are handled", () -> calls.get() == 500, calls::get);
    consumer.close();
  }

  @Test
  void cleanRestartsOnABacklogUseUpNoDeliveryLimit() throws IOException {
    declare(LIMIT_OF_TWO);
    try (Subscription member = env.subscribe(new Diary())) {
      assertTrue(member.holdsLanesAlone(), "the arguments of the queue were read");
    }
    send(0, 400, i -> "k" + i % 50);
    for (int restart = 0; restart < 4; restart++) {
      int before = handled.size();
      ReliableConsumer consumer =
          consumer()
              .concurrency(2)
              .startAsync(message -> after(20, () -> handled.add(message.text())));
      Patience.until("one is handled", () -> handled.size() > before || before == 400);
      assertEquals(0, consumer.close(Patience.limit()).returned());
    }
    ReliableConsumer last = consumer().start(message -> handled.add(message.text()));
    Patience.until("all are handled", () -> handled.size() == 400, handled::size);
    last.close();
  }

  @Test
  void aLaneIsFinishedBeforeItGoesToAnotherMember() {
    env.ensure(2);
    send(0, 8, _ -> "a");
    send(1, 8, _ -> "b");
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    ReliableConsumer first =
        consumer()
            .leaveWithin(Patience.limit())
            .startAsync(message -> {
              handled.add(message.key().orElseThrow());
              return after(400, () -> attempts.add(message.attempt()));
            });
    Patience.until("the first member has both lanes", () -> handled.size() == 2);
    ReliableConsumer second = consumer().start(message -> attempts.add(message.attempt()));
    Patience.until("all are handled", () -> attempts.size() >= 16, () -> attempts);
    second.close();
    first.close();
    assertEquals(Set.of(1), Set.copyOf(attempts));
  }

  @Test
  void otherKeysPassAFailingOneWhileAnotherMemberWaits() {
    env.ensure(1);
    List<ReliableConsumer> members = new ArrayList<>();
    for (int member = 0; member < 2; member++) {
      members.add(
          consumer()
              .start(message -> {
                if (message.key().orElseThrow().equals("failing")) {
                  throw new Postponed("not now");
                }
                handled.add(message.text());
              }));
    }
    send(0, 900, i -> i < 890 ? "failing" : "healthy");
    Patience.until("the healthy key is handled", () -> handled.size() == 10, () -> handled);
    members.forEach(ReliableConsumer::close);
  }

  @Test
  void messagesOutOfTurnWaitForOneFarBehindThem() {
    env.ensure(1);
    send(0, 200, _ -> "k");
    ReliableConsumer consumer =
        consumer()
            .start(message -> {
              if (handled.isEmpty() && !message.text().equals("m199")) {
                throw new OutOfTurn("the last one comes first");
              }
              handled.add(message.text());
            });
    Patience.until("all are handled", () -> handled.size() == 200, handled::size);
    consumer.close();
  }

  @Test
  @Tag("long")
  void otherKeysPassOneWhoseHandlerHangs() {
    env.ensure(1);
    send(0, 310, i -> i < 300 ? "hanging" : "healthy");
    ReliableConsumer consumer =
        consumer()
            .startAsync(message ->
                message.key().orElseThrow().equals("hanging")
                    ? new CompletableFuture<>()
                    : after(0, () -> handled.add(message.text())));
    Patience.until("the healthy key is handled", () -> handled.size() == 10, () -> handled);
    consumer.close(Duration.ZERO);
  }

  @Test
  void aLaneKeepsItsOrderWhenAMemberWithAGrownPrefetchIsFollowedByOneThatCrashesAtOnce()
      throws IOException {
    env.ensure(1);
    send(0, 300, _ -> "k");
    try (Subscription grown = subscribe(env.transport(), new Diary())) {
      take(grown, 100);
    }
    crashWith(5);
    try (Subscription next = subscribe(env.transport(), new Diary())) {
      assertEquals(
          IntStream.range(0, 300).mapToObj(i -> "m" + i).toList(),
          take(next, 300).stream().map(RabbitEnvironment::text).toList());
    }
  }

  @Test
  void aLaneKeepsItsOrderWhenMoreWasReturnedThanItsPrefetchAllows() throws IOException {
    env.ensure(1);
    send(0, 150, _ -> "k");
    try (Subscription grown = subscribe(env.transport(), new Diary())) {
      take(grown, 150);
    }
    crashWith(5);
    try (Subscription limitedTo100 = env.subscribe(new Diary())) {
      assertEquals("m0", RabbitEnvironment.text(RabbitEnvironment.next(limitedTo100)));
    }
  }

  @Test
  void aLaneKeepsItsOrderWhenMoreWasReturnedThanFitsIntoMemory() throws IOException {
    env.ensure(8);
    IntFunction<String> body = i -> "m" + i + " ".repeat(i % 2 * 900_000);
    for (int i = 0; i < 40; i++) {
      env.confirmed(env.message(0, body.apply(i)));
    }
    crashWith(40);
    crashWith(5);
    try (Subscription next = subscribe(env.transport(), new Diary())) {
      for (int i = 0; i < 40; i++) {
        String text = RabbitEnvironment.text(RabbitEnvironment.next(next));
        assertEquals("m" + i, text.strip());
        assertTrue(text.equals(body.apply(i)));
      }
    }
  }

  @Test
  void messagesBeyondTheMemoryAreDeliveredOnceAndNarrowThePrefetch() throws IOException {
    env.ensure(1);
    for (int i = 0; i < 26; i++) {
      BasicProperties properties =
          new BasicProperties.Builder().messageId("m" + i).headers(Map.of("n", i)).build();
      env.plain().basicPublish(env.topic(), "0", properties, new byte[(4 << 20) + i]);
    }
    Patience.until("all are stored", () -> backlog() == 26, this::backlog);
    try (Subscription member = subscribe(env.transport(), new Diary())) {
      Patience.until(
          "a prefetch of 7 has followed that of 16",
          () -> member.poll(0, Duration.ofMillis(50)).isEmpty() && backlog() == 3,
          this::backlog);
      for (int i = 0; i < 26; i++) {
        Delivery next = RabbitEnvironment.next(member);
        assertEquals(
            List.of("m" + i, Map.of("n", "" + i), (4 << 20) + i, 1),
            List.of(next.nativeId(), next.headers(), next.body().length, next.attempt()));
        assertTrue(member.accept(next));
      }
    }
  }

  @Test
  void dropsByAPolicyAtACloseAreReportedWithoutTheManagementApi() {
    limitByPolicy(1);
    env.ensure(1);
    send(0, 3, _ -> "k");
    Transport blind = env.open(Patience.config(env.server().address().split("[?]", -1)[0]));
    Diary diary = new Diary();
    for (int round = 0; round < 2; round++) {
      assertEquals(List.of(), diary.losses);
      Patience.until("no other member is counted", () -> members() == 0);
      try (Subscription member = subscribe(blind, diary)) {
        List<Delivery> all = take(member, 3);
        assertTrue(round == 0 || member.accept(all.get(1)));
      }
    }
    assertEquals(List.of("DELIVERY_LIMIT 0 2"), losses(diary));
  }

  /** The backlog comes last, since a member fetches beyond redeliveries to sort them. */
  @Test
  void aBacklogDoesNotHideTheDropsAtAClose() {
    limitByPolicy(1);
    env.ensure(1);
    send(0, 3, _ -> "k");
    String address = env.server().address().split("[?]", -1)[0] + "?prefetch=3";
    Transport blind = env.open(Patience.config(address));
    Diary diary = new Diary();
    for (int round = 0; round < 2; round++) {
      Patience.until("no other member is counted", () -> members() == 0);
      try (Subscription member = subscribe(blind, diary)) {
        take(member, 3);
        if (round == 1) {
          send(0, 10, _ -> "k");
          Patience.until("the prefetch is full", () -> backlog() == 10, this::backlog);
        }
      }
    }
    assertEquals(List.of("DELIVERY_LIMIT 0 3"), losses(diary));
  }

  @Test
  void dropsByADeclaredLimitAreReported() throws IOException {
    declare(Map.of("x-queue-type", "quorum", "x-delivery-limit", 2));
    send(0, 1, _ -> "k");
    assertEquals(List.of("DELIVERY_LIMIT 0 1"), lossesAtLastOf(3));
  }

  /** From RabbitMQ 4.3 on, a message that is returned by a nack has used no delivery. */
  @Test
  void theLastDeliveryAndItsDropAreRecognisedAfterAnotherClientsNack() throws IOException {
    declare(Map.of("x-queue-type", "quorum", "x-delivery-limit", 2));
    send(0, 1, _ -> "k");
    Channel other = env.plainChannel();
    other.basicNack(other.basicGet(queue(0), false).getEnvelope().getDeliveryTag(), false, true);
    Patience.until("it is back", () -> backlog() == 1);

    Diary diary = new Diary();
    for (boolean isLast = false; !isLast; ) {
      assertEquals(List.of(), losses(diary));
      try (Subscription member = env.subscribe(diary)) {
        isLast = RabbitEnvironment.next(member).isLastDelivery();
      }
    }

    assertEquals(List.of("DELIVERY_LIMIT 0 1"), losses(diary));
    send(0, 1, _ -> "k");
    try (Subscription member = env.subscribe(diary)) {
      assertEquals(1, RabbitEnvironment.next(member).attempt(), "the dropped one came back");
    }
  }

  @Test
  @Tag("long")
  void dropsByTheDefaultLimitOfRabbitMq4AreReported() throws IOException {
    Object version = env.plain().getConnection().getServerProperties().get("version");
    Assumptions.assumeFalse(String.valueOf(version).startsWith("3."));
    declare(Map.of("x-queue-type", "quorum"));
    send(0, 1, _ -> "k");
    assertEquals(List.of("DELIVERY_LIMIT 0 1"), lossesAtLastOf(21));
  }

  @Test
  @Tag("long")
  void dropsByAPolicyOnASharedQueueAreReportedByTheManagementApi() throws IOException {
    limitByPolicy(1);
    declare(Map.of("x-queue-type", "quorum"));
    Patience.until("the API shows it", () -> env.management().showsDeliveryLimit(queue(0)));
    send(0, 1, _ -> "k");
    assertEquals(List.of("DELIVERY_LIMIT 0 1"), lossesAtLastOf(2));
  }

  @Test
  void aDryRunUnderADeclaredLimitFetchesNothingAndAReplayStillRuns() throws IOException {
    env.plain().queueDeclare(replayQueue(1), true, false, false, LIMIT_OF_TWO);
    ensureDeadLetters();
    assertDryRunsAreRefused(replayQueue(1) + " has a delivery limit of 2");
    ReplayReport report = replay(bowline).run(Patience.limit());
    assertTrue(report.count(ReplayReport.Fate.NO_ORIGIN) > 0, report.toString());
  }

  @Test
  void aDryRunUnderAPolicyThatTheManagementApiShowsFetchesNothing() {
    limitByPolicy(1);
    ensureDeadLetters();
    Patience.until("the API shows it", () -> env.management().showsDeliveryLimit(replayQueue(0)));
    assertDryRunsAreRefused(replayQueue(0) + " has a delivery limit of 1");
  }

  @Test
  void looksThatCannotSeeAPolicyKeepAllLetters() {
    limitByPolicy(1);
    ensureDeadLetters();
    Patience.until("the API shows it", () -> env.management().showsDeliveryLimit(replayQueue(0)));
    try (Bowline blind = connectWithoutManagement()) {
      for (int look = 0; look < 3; look++) {
        assertEquals(1, replay(blind).limit(1).summary(Patience.limit()).letters());
      }
      DeadLetterSummary all = replay(blind).summary(Patience.limit());
      assertEquals(3, all.letters());
      assertTrue(all.complete(), all::toString);
    }
  }

  @Test
  void discardsThatEndEarlyUnderAPolicyKeepTheOtherLetters() {
    limitByPolicy(1);
    ensureDeadLetters();
    send(1, 3, _ -> "k");
    Patience.until("the API shows it", () -> env.management().showsDeliveryLimit(replayQueue(0)));
    for (int run = 0; run < 6; run++) {
      assertEquals(1, replay(bowline).limit(1).discard(Patience.limit()).discarded());
    }
  }

  @Test
  void aLookThatCanNeitherSeePoliciesNorWriteBackIsRefused() throws IOException {
    env.plain().exchangeDeclare(env.topic(), "fanout", true);
    bowline.admin().ensure(TopicSpec.of(env.topic()).lanes(1).groups("g.replay"));
    try (Bowline blind = connectWithoutManagement()) {
      TransportException refused =
          assertThrows(TransportException.class, () -> replay(blind).summary(Patience.limit()));
      assertTrue(refused.toString().contains("?management="), refused::toString);
    }
  }

  @Test
  void aReplayFromAWrongTopicCreatesNoQueueThatTakesItsMessages() {
    bowline.admin().ensure(TopicSpec.of(env.topic()).lanes(1));
    assertThrows(TransportException.class, () -> replay(bowline).run(Patience.limit()));
    assertThrows(TransportException.class, () -> bowline.admin().backlog(env.topic(), "g.replay"));
  }

  private Bowline connectWithoutManagement() {
    return Patience.connect(env.server().address().split("[?]", -1)[0]);
  }

  /** Looks more often than the limit allows; the next delivery must be the first. */
  private void assertDryRunsAreRefused(String reason) {
    for (int look = 0; look < 4; look++) {
      TransportException refused =
          assertThrows(
              TransportException.class, () -> replay(bowline).dryRun().run(Patience.limit()));
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertTrue(refused.toString().contains(reason), refused.toString());
    }
    SubscriptionSpec reader = new SubscriptionSpec(env.topic(), "g.replay", 100);
    try (Subscription member = env.transport().subscribe(reader, new Diary())) {
      assertEquals(List.of(1, 1, 1), take(member, 3).stream().map(Delivery::attempt).toList());
    }
  }

  /** Makes the topic one of dead letters, with three in the second of two lanes. */
  private void ensureDeadLetters() {
    bowline.admin().ensure(TopicSpec.of(env.topic()).lanes(2).groups("g.replay"));
    send(1, 3, _ -> "k");
  }

  private ReplayBuilder replay(Bowline connected) {
    return connected.replay(env.topic(), "g").all().quiet(Duration.ofSeconds(1));
  }

  private String replayQueue(int lane) {
    return RabbitNames.queue(env.topic(), "g.replay", lane);
  }

  /** Takes and returns a message this often; only the last time may report a loss. */
  private List<String> lossesAtLastOf(int deliveries) {
    Diary diary = new Diary();
    for (int delivery = 1; delivery <= deliveries; delivery++) {
      assertEquals(List.of(), diary.losses);
      try (Subscription member = env.subscribe(diary)) {
        assertEquals(delivery, RabbitEnvironment.next(member).attempt());
      }
    }
    assertEquals(0, backlog());
    return losses(diary);
  }

  @Test
  void aQueueThatIsDeletedUnderAMemberIsReportedEachTime() throws IOException {
    env.ensure(2);
    Diary diary = new Diary();
    try (Subscription member = env.subscribe(diary)) {
      for (int deletion = 0; deletion < 2; deletion++) {
        env.plain().queueDelete(queue(1));
        Patience.until(
            "the queue exists again",
            () ->
                member.poll(0, Duration.ofMillis(50)).isEmpty()
                    && RabbitEnvironment.isConfirmed(
                        env.transport().send(env.message(1, "after"))));
        assertTrue(member.accept(RabbitEnvironment.next(member)));
      }
    }
    assertEquals(List.of("DELETION 1 0", "DELETION 1 0"), losses(diary));
  }

  @Test
  void aDeletedClassicQueueIsReportedToo() throws IOException {
    declare(Map.of());
    Diary diary = new Diary();
    try (Subscription member = env.subscribe(diary)) {
      env.plain().queueDelete(queue(0));
      Patience.until(
          "it is reported",
          () -> member.poll(0, Duration.ofMillis(50)).isEmpty() && !diary.losses.isEmpty());
    }
    assertEquals(Gap.Cause.DELETION, diary.losses.getFirst().cause());
  }

  @Test
  void aPublishersCountIsNoAttemptOnAQuorumQueue() throws IOException {
    env.ensure(1);
    assertEquals(List.of(1, 2), attemptsOfAMessageThatClaims41());
  }

  @Test
  void aPublishersCountIsNoAttemptOnAClassicQueue() throws IOException {
    declare(Map.of());
    assertEquals(List.of(1, 2), attemptsOfAMessageThatClaims41());
  }

  private List<Integer> attemptsOfAMessageThatClaims41() throws IOException {
    Map<String, Object> claims = Map.of("x-delivery-count", 41L, "x-acquired-count", 41L);
    BasicProperties properties = new BasicProperties.Builder().headers(claims).build();
    env.plain().basicPublish(env.topic(), "0", properties, new byte[0]);
    List<Integer> attempts = new ArrayList<>();
    for (int delivery = 0; delivery < 2; delivery++) {
      try (Subscription member = env.subscribe(new Diary())) {
        attempts.add(RabbitEnvironment.next(member).attempt());
      }
    }
    return attempts;
  }

  @Test
  void equalMessagesWithoutAnIdNeverShareANativeId() throws IOException {
    env.ensure(1);
    Set<String> ids = new HashSet<>();
    for (int restart = 0; restart < 3; restart++) {
      try (Subscription member = subscribe(env.open(Map.of()), new Diary())) {
        env.plain().basicPublish(env.topic(), "0", null, new byte[0]);
        Delivery withTagOne = RabbitEnvironment.next(member);
        assertTrue(ids.add(withTagOne.nativeId()) && member.accept(withTagOne));
      }
    }
  }

  private ConsumerBuilder consumer() {
    return bowline.consumer(env.topic(), "g");
  }

  private Subscription subscribe(Transport transport, Diary diary) {
    return transport.subscribe(new SubscriptionSpec(env.topic(), "g", 1_000), diary);
  }

  private String queue(int lane) {
    return RabbitNames.queue(env.topic(), "g", lane);
  }

  private long backlog() {
    return bowline.admin().backlog(env.topic(), "g").messages();
  }

  private long members() {
    try {
      return env.plain().consumerCount(RabbitNames.membersQueue(env.topic(), "g"));
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Creates the topic with one lane, and the queue of the group with these arguments. */
  private void declare(Map<String, Object> arguments) throws IOException {
    env.plain().queueDeclare(queue(0), true, false, false, arguments);
    env.ensure(1);
  }

  private void limitByPolicy(int limit) {
    env.management()
        .policy(env.topic(), "^" + env.topic(), "{\"delivery-limit\":%d}".formatted(limit));
  }

  private void send(int lane, int count, IntFunction<String> key) {
    List<CompletableFuture<?>> sends = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String id = UUID.randomUUID().toString();
      byte[] body = ("m" + i).getBytes(UTF_8);
      sends.add(
          env.transport().send(new Outgoing(id, env.topic(), lane, key.apply(i), Map.of(), body)));
    }
    sends.forEach(CompletableFuture::join);
  }

  /** A consumer with this prefetch takes its messages and ends. */
  private void crashWith(int prefetch) throws IOException {
    Channel doomed = env.plainChannel();
    AtomicInteger arrived = new AtomicInteger();
    doomed.basicQos(prefetch);
    doomed.basicConsume(queue(0), false, (_, _) -> arrived.incrementAndGet(), _ -> {});
    Patience.until("its prefetch is used up", () -> arrived.get() == prefetch);
    doomed.abort();
  }

  private static List<Delivery> take(Subscription member, int count) {
    List<Delivery> taken = new ArrayList<>();
    while (taken.size() < count) {
      int before = taken.size();
      Patience.until(
          "more arrive", () -> taken.addAll(member.poll(count - before, Duration.ofMillis(200))));
    }
    return taken;
  }

  /** The work of a slow handler. */
  private static CompletableFuture<Void> after(int millis, Runnable effect) {
    return CompletableFuture.runAsync(
        effect, CompletableFuture.delayedExecutor(millis, MILLISECONDS, Runnable::run));
  }

  private static List<String> losses(Diary diary) {
    return diary.losses.stream()
        .map(loss -> loss.cause() + " " + loss.lane() + " " + loss.messages())
        .toList();
  }
}
