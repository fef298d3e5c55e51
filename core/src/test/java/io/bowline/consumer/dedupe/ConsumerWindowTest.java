// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.dedupe;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.LoggedLines;
import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.TopicAudit;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.dedupe.Remembers;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.Received;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Handlers that remember what took effect: for a week, the least that most of these need. */
class ConsumerWindowTest {
  private static final Duration WEEK = Duration.ofDays(7);

  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private interface Book extends Remembers {
    @Override
    default Duration remembers() {
      return WEEK;
    }

    @Override
    default String memory() {
      return "the book";
    }
  }

  private record One() implements Book, Handler {
    @Override
    public void handle(Received message) {}
  }

  private record Async() implements Book, AsyncHandler {
    @Override
    public CompletionStage<?> handle(Received message) {
      return CompletableFuture.completedFuture(null);
    }
  }

  private record Batches() implements Book, BatchHandler {
    @Override
    public void handle(List<Received> messages) {}
  }

  private static void refuses(Executable start) {
    IllegalStateException refused = assertThrows(IllegalStateException.class, start);
    String said = String.valueOf(refused.getMessage());
    assertTrue(
        said.startsWith(
            "Consumer billing of orders is not started: the book remembers processed messages for 7"
                + " d, but they may be delivered again up to 8 d later"),
        said);
  }

  @Test
  void aHandlerOfAnyKindThatForgetsTooSoonIsNotStarted() {
    AtomicInteger joined = new AtomicInteger();
    fixture.builder.redeliveredFor(Duration.ofDays(8));
    fixture.broker.subscribing(joined::incrementAndGet);
    refuses(() -> fixture.builder.start(new One()));
    refuses(() -> fixture.builder.startAsync(new Async()));
    refuses(() -> fixture.builder.startBatches(2, new Batches()));
    assertEquals(0, joined.get());
  }

  private void starts() throws InterruptedException {
    try (var _ = fixture.builder.start(new One())) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("a", "a1");
      awaitAccepted(member, "a1");
    }
  }

  @Test
  void aTimeThatCoversTheDeclaredOneIsObeyed() throws InterruptedException {
    fixture.builder.redeliveredFor(WEEK);
    starts();
  }

  /**
   * The scripted broker reports no retention, so this is what an audit of another one would read.
   */
  @Test
  void aRetentionThatAnAuditReadRefusesOnlyIfThatWasEnforced() {
    Connected broker = fixture.broker.connected();
    broker.retentions().recordAudit(kept(Duration.ofDays(8)));
    ConsumerBuilder builder = new ConsumerBuilder(broker, "orders", "billing");
    builder.redeliveredFor(Duration.ofDays(6));
    try (LoggedLines logged = new LoggedLines("io.bowline.warnings.long-retention")) {
      builder.start(new One()).close();
      String remedy = "bowline.inbox.remembers";
      assertEquals(1, logged.with(remedy).size(), () -> logged.with("").toString());
    }
    broker.retentions().recordEnforcedAudit(kept(Duration.ofDays(8)));
    IllegalStateException refused =
        assertThrows(IllegalStateException.class, () -> builder.start(new One()));
    String said = String.valueOf(refused.getMessage());
    assertTrue(said.contains("8 d later (the topic's retention, as audited)"), said);
    broker.retentions().recordAudit(kept(TopicAudit.FOR_EVER));
    builder.start(new One()).close();
  }

  @Test
  void aStoreThatFollowsItsTopicIsNeitherRefusedNorLogged() {
    Connected broker = fixture.broker.connected();
    broker.retentions().recordAudit(kept(Duration.ofDays(90)));
    broker.retentions().recordEnforcedAudit(kept(Duration.ofDays(90)));
    StoreRetention retention = StoreRetention.of(null, WEEK, "The inbox");
    Handler inbox =
        new FakeDatabase.StoreHandler(
            HandlerStores.inbox(retention, new FakeDatabase().describe(true)), _ -> {});
    try (LoggedLines logged = new LoggedLines("io.bowline.warnings.long-retention")) {
      new ConsumerBuilder(broker, "orders", "billing")
          .redeliveredFor(Duration.ofDays(30))
          .start(inbox)
          .close();
      assertEquals(List.of(), logged.with("The inbox"));
    }
    assertEquals(Duration.ofDays(31), retention.findExpiry().age());
  }

  private static TopicAudit kept(Duration retention) {
    return new TopicAudit("orders", Durability.REPLICATED, Fact.of(retention), List.of());
  }

  @Test
  void replaysCountWhereThereAreDeadLettersToReplay() throws InterruptedException {
    fixture.builder.redeliveredFor(Duration.ofDays(1)).replayedFor(Duration.ofDays(5));
    fixture.builder.deadLetters("dead");
    starts();
    fixture.builder.replayedFor(WEEK);
    refuses(() -> fixture.builder.start(new One()));
  }

  @Test
  void replaysOfWhatWasShedCountToo() {
    BacklogPolicy policy = BacklogPolicy.above(10);
    fixture.builder.redeliveredFor(Duration.ofDays(1)).replayedFor(WEEK);
    fixture.builder.shed(policy, _ -> true, "dead");
    refuses(() -> fixture.builder.start(new One()));
  }

  @Test
  void aTimeThatCannotBeIsRefused() {
    assertThrows(
        IllegalArgumentException.class, () -> fixture.builder.redeliveredFor(Duration.ZERO));
    assertThrows(
        IllegalArgumentException.class, () -> fixture.builder.replayedFor(Duration.ofNanos(-1)));
    assertSame(fixture.builder, fixture.builder.replayedFor(Duration.ZERO));
  }
}
