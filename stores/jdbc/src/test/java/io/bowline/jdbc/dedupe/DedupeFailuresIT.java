// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.dedupe;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Members of one group that remember in a real database what took effect, and what fails there.
 * Each has a broker of its own in memory, which delivers the same message: so it comes twice.
 */
@ParameterizedClass(name = "{0}")
@MethodSource("io.bowline.jdbc.TestDatabases#toBreak")
final class DedupeFailuresIT {
  private static final Duration LEASE = Duration.ofSeconds(2);

  private final FickleSource database;
  private final TestDatabases kind;
  private final String id = UUID.randomUUID().toString();
  private final List<AutoCloseable> open = new ArrayList<>();
  private final List<String> brokers = new ArrayList<>();
  private final BlockingQueue<String> effects = new LinkedBlockingQueue<>();

  DedupeFailuresIT(TestDatabases kind) {
    this.kind = kind;
    this.database = new FickleSource(kind.source());
    JdbcSchema.of(kind.source()).create();
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  private interface Work {
    void begin() throws InterruptedException;
  }

  /** A member that gets the message from a broker of its own. */
  private ReliableConsumer member(FickleSource source, Work work) {
    String name = "dedupe-" + UUID.randomUUID();
    brokers.add(name);
    Bowline bowline = Bowline.connect("memory://" + name);
    open.addFirst(bowline);
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
    bowline.producer("shop").open().send(Message.to("orders").id(id).text("pay")).join();
    return bowline
        .consumer("orders", "billing")
        .retry(Retry.attempts(5).backoff(Duration.ofMillis(20), Duration.ofMillis(200)))
        .dedupe(JdbcDedupeStore.in(source.source()).lease(LEASE))
        .start(message -> {
          work.begin();
          effects.add(message.text());
        });
  }

  private boolean isAcknowledged(int member) {
    return InMemoryBroker.named(brokers.get(member)).unaccepted("orders", "billing") == 0;
  }

  private String address() {
    return kind.server().address();
  }

  private String effect() throws InterruptedException {
    return effects.poll(Patience.limit().toSeconds(), SECONDS);
  }

  @Test
  void theNextMemberAcknowledgesProcessedMessagesWithoutHandlingThem() throws InterruptedException {
    member(database, () -> {});
    assertEquals("pay", effect());
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
    member(database, () -> {});
    Patience.until("it is acknowledged", () -> isAcknowledged(1));
    assertNull(effects.poll());
  }

  @Test
  void whileTheDatabaseIsReadOnlyTheMessageIsKeptAndThatIsReported() throws InterruptedException {
    database.readOnly = true;
    ReliableConsumer member = member(database, () -> {});
    Patience.until("it is reported", () -> member.health().status() == Status.DEGRADED);
    assertNull(effects.poll());
    assertTrue(!isAcknowledged(0));
    database.readOnly = false;
    assertEquals("pay", effect());
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
  }

  @Test
  void aDatabaseThatGoesAwayAfterTheEffectIsAskedUntilItIsBack() throws InterruptedException {
    ReliableConsumer member = member(database, () -> database.away = true);
    assertEquals("pay", effect());
    Patience.until("it is reported", () -> member.health().status() == Status.DEGRADED);
    assertTrue(!isAcknowledged(0));
    database.away = false;
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
    assertNull(effects.poll(), "it is not handled again");
  }

  @Test
  void aCommitWithoutAnAnswerCostsNeitherTheMessageNorASecondEffect() throws InterruptedException {
    member(database, () -> database.losesAnswer = true);
    assertEquals("pay", effect());
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
    assertNull(effects.poll());
  }

  @Test
  void aClaimWhoseAnswerIsLostIsMadeAgainOnceItsLeaseIsOver() throws InterruptedException {
    database.losesAnswer = true;
    member(database, () -> {});
    assertEquals("pay", effect());
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
    assertNull(effects.poll());
  }

  /** It is stopped for its database: what it holds cannot be extended. */
  @Test
  void aMemberThatIsSilentPastItsLeaseIsFollowedAndBothAcknowledge() throws InterruptedException {
    Semaphore proceed = new Semaphore(0);
    Semaphore begun = new Semaphore(0);
    member(
        database,
        () -> {
          begun.release();
          proceed.acquire();
        });
    assertTrue(begun.tryAcquire(Patience.limit().toSeconds(), SECONDS));
    database.away = true;
    member(new FickleSource(kind.source()), () -> {});
    assertEquals("pay", effect());
    Patience.until("it is acknowledged", () -> isAcknowledged(1));
    database.away = false;
    proceed.release();
    assertEquals("pay", effect(), "the hole: it took effect twice");
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
  }

  /** The hole of every dedupe store beside the effect. */
  @Test
  @Tag("long")
  void aProcessKilledBetweenEffectAndDoneLetsItTakeEffectAgain(@TempDir Path folder)
      throws Exception {
    Path book = folder.resolve("effects");
    Process killed = DedupeVictim.start(address(), id, book);
    Patience.until("it took effect", () -> Files.exists(book));
    killed.destroyForcibly(); // SIGKILL
    killed.onExit().join();
    member(database, () -> {});
    assertEquals("pay", effect(), "once more");
    Patience.until("it is acknowledged", () -> isAcknowledged(0));
  }
}
