// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.LoggedLines;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.gap.LostCommitGuard;
import io.bowline.gap.ChainState;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.transport.Await;
import io.bowline.transport.Delivery;
import io.bowline.transport.Prefetching;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Another server answers for the database of a running member's gap store. */
@Isolated("reads the log")
class ConsumerServerChangeTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(LostCommitGuard.class);
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final RestorableGapStore store = new RestorableGapStore();
  private final LoggedLines log = new LoggedLines(LostCommitGuard.class.getName());
  private final ReplicatedInbox database = new ReplicatedInbox();
  private final Map<String, Runnable> stepsAfterCommit = new ConcurrentHashMap<>();
  private final List<String> askedOfInbox = new CopyOnWriteArrayList<>();
  private final Semaphore slowCallMayEnd = new Semaphore(0);
  private @Nullable ReliableConsumer consumer;

  ConsumerServerChangeTest() {
    logger.setLevel(Level.INFO);
    store.answerAs("primary");
    fixture.builder.gapStore(store);
  }

  @AfterEach
  void close() {
    slowCallMayEnd.release(100);
    if (consumer != null) {
      consumer.close();
    }
    fixture.close();
    log.close();
    logger.setLevel(null);
  }

  private void handle(Received message) throws InterruptedException {
    askedOfInbox.add(message.text());
    if (message.text().equals("slow")) {
      slowCallMayEnd.acquire();
    }
    database.process(message.text());
    Optional.ofNullable(stepsAfterCommit.remove(message.text())).ifPresent(Runnable::run);
  }

  private ScriptedSubscription startWithInbox() throws InterruptedException {
    consumer = fixture.builder.start(new FakeDatabase().inbox(this::handle));
    return fixture.broker.nextSubscription();
  }

  private ScriptedSubscription startWithWrappedInbox() throws InterruptedException {
    Handler inbox = new FakeDatabase().inbox(this::handle);
    consumer = fixture.builder.start(message -> inbox.handle(message));
    return fixture.broker.nextSubscription();
  }

  private void failOverAfterCommitOf(String text, String... lost) {
    stepsAfterCommit.put(
        text,
        () -> {
          database.effects.removeAll(List.of(lost));
          database.server = "replica";
          store.answerAs("replica");
        });
  }

  private void assertRepairedByOneRejoin(ScriptedSubscription before) throws InterruptedException {
    Await.until("it is decided", () -> before.isClosed() || before.accepted().contains("2"));
    assertFalse(before.accepted().contains("2"));
    ScriptedSubscription after = fixture.broker.nextSubscription();
    Numbers.deliver(after, 1, 2, 3);
    awaitAccepted(after, "1", "2", "3");
    assertEquals(List.of("1", "2", "3"), database.effects);
    assertEquals(1, log.with("The consumer joins its group again, so that").size());
    assertEquals(List.of(), log.with("has lost commits"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostEffectIsNotAcknowledgedAlthoughNoMessageFollows(boolean claimsForEachBatch)
      throws InterruptedException {
    if (claimsForEachBatch) {
      fixture.broker.shareLanesInTurns();
    }
    ScriptedSubscription member = startWithInbox();
    failOverAfterCommitOf("2", "2");

    Numbers.deliver(member, 1, 2);

    assertRepairedByOneRejoin(member);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostEffectIsRepeatedBeforeTheNextOneOfItsKey(boolean isWrapped)
      throws InterruptedException {
    ScriptedSubscription member = isWrapped ? startWithWrappedInbox() : startWithInbox();
    failOverAfterCommitOf("2", "2");

    Numbers.deliver(member, 1, 2, 3);

    assertRepairedByOneRejoin(member);
  }

  @Test
  void aHandlerThatPassesOnlySomeMessagesToItsInboxIsProtectedToo() throws InterruptedException {
    Handler inbox = new FakeDatabase().inbox(this::handle);
    consumer =
        fixture.builder.start(message -> {
          if (!message.text().equals("other")) {
            inbox.handle(message);
          }
        });
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver("k", "other");
    awaitAccepted(member, "other");
    failOverAfterCommitOf("2", "2");

    Numbers.deliver(member, 1, 2);

    assertRepairedByOneRejoin(member);
  }

  @Test
  void aMemberThatHoldsARedeliveredMessageJoinsAgainToo() throws InterruptedException {
    fixture.builder.concurrency(2);
    fixture.broker.prefetching(prefetching(true));
    ScriptedSubscription member = startWithInbox();
    member.redeliver("another key", "slow", 0);
    Await.until("it runs", () -> askedOfInbox.contains("slow"));
    failOverAfterCommitOf("2", "2");

    Numbers.deliver(member, 1, 2);

    assertRepairedByOneRejoin(member);
  }

  @Test
  void aMemberWhoseInboxCannotBeAskedJoinsAgain() throws InterruptedException {
    ScriptedSubscription member = startWithInbox();
    database.failsLookups = true;
    failOverAfterCommitOf("2", "2");

    Numbers.deliver(member, 1, 2);

    assertRepairedByOneRejoin(member);
  }

  @ParameterizedTest
  @ValueSource(strings = {"2", "3"})
  void aNewServerThatHasEverythingCausesNoRejoin(String lastOnPrimary) throws InterruptedException {
    ScriptedSubscription member = startWithInbox();
    failOverAfterCommitOf(lastOnPrimary);

    Numbers.deliver(member, 1, 2, 3);

    Await.until("it is decided", () -> member.isClosed() || member.accepted().size() == 3);
    assertEquals(List.of("1", "2", "3"), member.accepted());
    assertEquals(List.of("1", "2", "3"), askedOfInbox);
    assertEquals(List.of(), log.with("failed over"));
  }

  /** No inbox can tell whether the row in the retry store has survived. */
  @Test
  void aMemberThatHasJustStoredAMessageJoinsAgain() throws InterruptedException {
    fixture
        .builder
        .retry(Retry.forever().backoff(Duration.ofHours(1), Duration.ofHours(1)))
        .retryStore(new InMemoryRetryStore(), Duration.ZERO);
    ScriptedSubscription member = startWithInbox();
    Numbers.deliver(member, 1);
    awaitAccepted(member, "1");
    stepsAfterCommit.put(
        "2",
        () -> {
          database.server = "replica";
          store.answerAs("replica");
          throw new IllegalStateException("not now");
        });

    Numbers.deliver(member, 2);

    Await.until("it is decided", () -> member.isClosed() || member.accepted().size() == 2);
    assertEquals(List.of("1"), member.accepted());
  }

  @Test
  void anInboxOnAnotherServerThanTheGapStoreIsAskedOnlyOnce() throws InterruptedException {
    database.server = "another";
    ScriptedSubscription member = startWithInbox();

    Numbers.deliver(member, 1);
    awaitAccepted(member, "1");
    Numbers.deliver(member, 2);
    awaitAccepted(member, "1", "2");

    assertEquals(1, database.lookups.get());
  }

  @Test
  void aMemberWithoutAnInboxRepeatsNothing() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    Numbers.deliver(member, 1);
    awaitAccepted(member, "1");
    store.answerAs("replica");

    Numbers.deliver(member, 2);

    awaitAccepted(member, "1", "2");
    assertEquals(List.of(), log.with("failed over"));
  }

  @Test
  void aHoldDoesNotHideTheLossOfAcknowledgedMessages() throws InterruptedException {
    ScriptedSubscription member = startWithInbox();
    Numbers.deliver(member, 1);
    awaitAccepted(member, "1");
    ChainState backup = Numbers.kept(store);
    Numbers.deliver(member, 2);
    awaitAccepted(member, "1", "2");
    store.restore(backup, 0);
    failOverAfterCommitOf("3", "2", "3");

    Numbers.deliver(member, 3, 4);

    Await.until("it has left", member::isClosed);
    assertEquals(1, log.with("has lost commits").size());
  }

  @Test
  void aNewServerDoesNotHideTheProofOfALoss() throws InterruptedException {
    ScriptedSubscription member = startWithInbox();
    Numbers.deliver(member, 1);
    awaitAccepted(member, "1");
    ChainState backup = Numbers.kept(store);
    Numbers.deliver(member, 2);
    awaitAccepted(member, "1", "2");
    store.restore(backup, 0);
    store.answerAs("replica");

    Numbers.deliver(member, 3);

    Await.until("it has left", member::isClosed);
    assertEquals(1, log.with("has lost commits").size());
    assertEquals(List.of(), log.with("has restarted or failed over"));
  }

  @Test
  void aMemberThatMayNotReturnItsMessagesWarnsAndStays() throws InterruptedException {
    fixture.broker.prefetching(prefetching(false));
    ScriptedSubscription member = startWithInbox();
    failOverAfterCommitOf("2", "2");

    Numbers.deliver(member, 1, 2, 3);

    awaitAccepted(member, "1", "2", "3");
    assertFalse(member.isClosed());
    assertEquals(1, log.with("cannot have them delivered again").size());
  }

  private static Prefetching prefetching(boolean mayRejoin) {
    return new Prefetching() {
      @Override
      public void reportDemand(boolean hasIdleHandlers, Set<Integer> starvedLanes) {}

      @Override
      public List<Delivery> takePrefetched(int max) {
        return List.of();
      }

      @Override
      public boolean mayRejoin() {
        return mayRejoin;
      }
    };
  }

  /** The commit of that call may be among those that a failover has lost. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theInboxIsAskedAboutAMessageThatWasProcessedAfterItsLaneWasLost(boolean isWrapped)
      throws InterruptedException {
    fixture.builder.concurrency(1);
    ScriptedSubscription member = isWrapped ? startWithWrappedInbox() : startWithInbox();
    member.deliver("k", "slow");
    Await.until("it runs", () -> askedOfInbox.size() == 1);
    member.inPoll(() -> member.listener().lost(Set.of(0))).join();
    member.inPoll(() -> member.listener().assigned(Set.of(0))).join();
    member.ours(delivery -> delivery.attempt() == 2);
    slowCallMayEnd.release(2);

    member.redeliver("k", "slow", 0);

    awaitAccepted(member, "slow");
    assertEquals(List.of("slow", "slow"), askedOfInbox);
  }
}
