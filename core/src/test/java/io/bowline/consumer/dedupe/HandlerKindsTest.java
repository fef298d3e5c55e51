// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.dedupe;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.LoggedLines;
import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.TimeSkipper;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.dedupe.Remembers;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Received;
import io.bowline.move.engine.PlacementStore;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.Backlog;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** What a consumer concludes from the stores of each kind of handler. */
@Isolated("changes the level of a logger")
final class HandlerKindsTest {
  private static final String TOPIC = "invoices";

  /** Each kind, with its answer to each {@link Question}: y for yes. */
  enum Kind {
    PLAIN("- - - - - - y"),
    PLAIN_WITH_DEDUPE_STORE("- - - y y - y"),
    OWN_INBOX("- - - y - - y"),
    INBOX("y y y y y y y"),
    INBOX_WITH_DEDUPE_STORE("y y y y y y y"),
    INBOX_OF_BATCHES("y y y y y y y"),
    INBOX_OF_BATCHES_ACROSS_KEYS("y y y y y y y"),
    INBOX_OF_SHARED_TRANSACTIONS("y y y y y y y"),
    INBOX_WITHOUT_RETRY_STORE("y y y y y y -"),
    ROUTED_INBOX("y y y y y y y"),
    WRAPPED_INBOX("- - - - y y y"),
    VERSION_GUARD("- y y - - y -"),
    VERSION_GUARD_WITH_DEDUPE_STORE("- y y y y y -"),
    WRAPPED_VERSION_GUARD("- - - - - y y");

    private final String answers;

    Kind(String answers) {
      this.answers = answers;
    }

    boolean answer(Question question) {
      return answers.charAt(2 * List.of(Question.values()).indexOf(question)) == 'y';
    }
  }

  /** The columns of the table. */
  enum Question {
    COMMITS_LATE,
    EFFECTS_ONCE,
    HELD_IF_RENAMED,
    TAKES_ID_HEADER,
    SKIPS_OWN_ID,
    HOLDS_CONNECTION,
    ADVISES_RETRY_STORE
  }

  /** A handler of the user that skips duplicates itself. */
  private record OwnInbox(Handler work, Duration remembers, String memory)
      implements Handler, Remembers {
    @Override
    public void handle(Received message) throws Exception {
      work.handle(message);
    }
  }

  private final ScriptedTransport broker = new ScriptedTransport().topic(TOPIC, 1).identified();
  private final TimeSkipper time = new TimeSkipper();
  private final FakeDatabase database = new FakeDatabase();
  private final ConsumerBuilder builder = builderOf("billing");
  private final LoggedLines log = new LoggedLines("io.bowline");

  @AfterEach
  void close() {
    log.close();
  }

  private ConsumerBuilder builderOf(String group) {
    return new ConsumerBuilder(broker.connected().machine(time.machine()), TOPIC, group);
  }

  private ReliableConsumer start(Kind kind) {
    return start(kind, _ -> {});
  }

  private ReliableConsumer start(Kind kind, Handler work) {
    if (kind.name().endsWith("WITH_DEDUPE_STORE")) {
      builder.dedupe(new MemoryDedupe());
    }
    Handler inbox = database.inbox(work);
    Handler guard = database.versionGuard(work);
    return switch (kind) {
      case PLAIN, PLAIN_WITH_DEDUPE_STORE -> builder.start(work);
      case OWN_INBOX -> builder.start(new OwnInbox(work, Duration.ofDays(30), "my table"));
      case INBOX, INBOX_WITH_DEDUPE_STORE -> builder.start(inbox);
      case INBOX_OF_BATCHES -> builder.startBatches(2, database.inbox(work));
      case INBOX_OF_BATCHES_ACROSS_KEYS -> builder.startBatchesAcrossKeys(2, database.inbox(work));
      case INBOX_OF_SHARED_TRANSACTIONS ->
          ConsumerInternals.of(builder)
              .startSharingTransactions(2, database.inbox(work), IllegalStateException::new);
      case INBOX_WITHOUT_RETRY_STORE -> builder.start(database.inboxWithoutRetryStore(work));
      case ROUTED_INBOX -> builder.start(FakeDatabase.routed(inbox, _ -> "north", 1));
      case WRAPPED_INBOX -> builder.start(message -> inbox.handle(message));
      case VERSION_GUARD, VERSION_GUARD_WITH_DEDUPE_STORE -> builder.start(guard);
      case WRAPPED_VERSION_GUARD -> builder.start(message -> guard.handle(message));
    };
  }

  private boolean hasLogged(String text) {
    return !log.with(text).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void commitsAreLateIfAnInboxWouldSkipTheRedeliveries(Kind kind) throws InterruptedException {
    start(kind).close();

    boolean isLate = broker.nextSubscription().commitRequests().contains("within 250 ms");
    assertEquals(kind.answer(Question.COMMITS_LATE), isLate);
  }

  @ParameterizedTest
  @EnumSource
  void theStartLineSaysWhetherEffectsHappenOnce(Kind kind) {
    Logger startLines = (Logger) LoggerFactory.getLogger(ReliableConsumer.class);
    Level usualLevel = startLines.getLevel();
    startLines.setLevel(Level.INFO);
    try {
      start(kind).close();
    } finally {
      startLines.setLevel(usualLevel);
    }

    assertTrue(hasLogged("Consumer billing of invoices started"));
    assertEquals(kind.answer(Question.EFFECTS_ONCE), hasLogged("with effects once"));
  }

  @ParameterizedTest
  @EnumSource
  void aNewGroupIsHeldIfItsFormerNameMayHaveProcessedItsMessages(Kind kind) {
    database.addGroup("former", TOPIC);
    withinService(builder).gapStore(gapStoreInDatabase());
    start(kind).close();

    assertEquals(kind.answer(Question.HELD_IF_RENAMED), hasLogged("because the group is new"));
  }

  /** In a service that declares its groups, the check does not wait for them to start. */
  private static ConsumerBuilder withinService(ConsumerBuilder builder) {
    ConsumerInternals.of(builder)
        .describeService(new ServiceDescription((_, _) -> false, null, true, false, null));
    return builder;
  }

  private GapStore gapStoreInDatabase() {
    GapStore gaps = new InMemoryGapStore();
    return (GapStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {GapStore.class, PlacementStore.Source.class},
            (_, method, arguments) ->
                method.getName().equals("placements")
                    ? Optional.of(database)
                    : method.invoke(gaps, arguments));
  }

  @ParameterizedTest
  @EnumSource
  void anIdHeaderNeedsAStoreThatRemembersIds(Kind kind) {
    builder.idHeader("event-id");
    boolean isAccepted = true;
    try {
      start(kind).close();
    } catch (IllegalStateException refusal) {
      assertTrue(refusal.toString().contains("idHeader is set"), refusal::toString);
      isAccepted = false;
    }

    assertEquals(kind.answer(Question.TAKES_ID_HEADER), isAccepted);
  }

  @ParameterizedTest
  @EnumSource
  void aProducerLearnsIfAMessageWithTheHandledIdWouldBeSkipped(Kind kind)
      throws InterruptedException {
    CompletableFuture<Boolean> wouldSkip = new CompletableFuture<>();
    ReliableConsumer consumer =
        start(
            kind,
            message ->
                wouldSkip.complete(
                    HandlerCallContext.wouldSkipAsDuplicate(TOPIC, message.id(), Map.of(), null)));
    try (consumer) {
      broker.nextSubscription().deliver("a", "a1");
      Await.until("the handler has asked", wouldSkip::isDone);
    }

    assertEquals(kind.answer(Question.SKIPS_OWN_ID), wouldSkip.join());
  }

  @ParameterizedTest
  @EnumSource
  void theAdviceToAddWorkersCountsTheirConnections(Kind kind) throws InterruptedException {
    broker.backlog(
        () -> Backlog.ofLanes(TOPIC, "billing", Map.of(0, 100_000L), Backlog.Quality.EXACT));
    builder
        .concurrency(1)
        .lagEvery(Duration.ofMillis(1))
        .onBacklog(BacklogPolicy.above(100).below(10), _ -> {});
    Semaphore finishedMessages = new Semaphore(0);
    StringBuilder advice = new StringBuilder();
    try (ReliableConsumer consumer = start(kind, _ -> finishedMessages.acquire())) {
      ScriptedSubscription member = broker.nextSubscription();
      IntStream.range(0, 20).forEach(key -> member.deliver("key" + key, "text"));
      Await.until(
          "it advises more workers",
          () -> {
            // The only worker is always busy, and takes a second for each message.
            if (finishedMessages.hasQueuedThreads() && finishedMessages.availablePermits() == 0) {
              member.deliver("key" + member.handedOut(), "text");
              time.skip(Duration.ofSeconds(1));
              finishedMessages.release();
            }
            advice.setLength(0);
            consumer.backlogAdvice().map(BacklogAdvice::text).ifPresent(advice::append);
            return advice.toString().contains("All workers are busy. To drain it");
          });
      finishedMessages.release(1_000);
    }

    assertEquals(
        kind.answer(Question.HOLDS_CONNECTION),
        advice.toString().contains("holds a database connection"),
        advice.toString());
  }

  @ParameterizedTest
  @EnumSource
  void aRetryStoreIsAdvisedIfTheHandlerAllowsOne(Kind kind) {
    broker.lockQueues();
    builder.retry(Retry.forever());

    start(kind).close();

    assertEquals(kind.answer(Question.ADVISES_RETRY_STORE), hasLogged("Add a retry store"));
  }
}
