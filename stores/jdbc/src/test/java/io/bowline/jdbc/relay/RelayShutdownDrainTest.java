// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.Warnings;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What a relay still sends while it closes, alone and beside a peer. */
final class RelayShutdownDrainTest {
  /** A closing that uses up this time fails its test. */
  private static final Duration ENDLESS = Duration.ofDays(1);

  @AutoClose private final Warnings warnings = new Warnings(OutboxRelay.class);
  private final FailingDestinations broker = new FailingDestinations();
  private final InMemoryOutboxStore outbox = new InMemoryOutboxStore("job-" + UUID.randomUUID());
  private final String remaining =
      outbox.name() + " has closed. Messages that stay in it until a relay runs again: ";

  private OutboxRelay start() {
    return OutboxRelay.of(outbox, broker.producer()).lease(Duration.ofSeconds(30)).start();
  }

  private void append(String topic, int count) {
    List<Message> messages =
        IntStream.range(0, count)
            .mapToObj(i -> Message.to(topic).id(topic + i).key("k" + i).text(topic))
            .toList();
    outbox.append(messages);
  }

  private static CompletableFuture<Boolean> beginClosing(OutboxRelay relay) {
    var closed =
        CompletableFuture.supplyAsync(() -> relay.close(ENDLESS), task -> new Thread(task).start());
    Patience.until("it is closing", () -> relay.health().status() == OutboxHealth.Status.CLOSED);
    return closed;
  }

  private static void assertCloses(CompletableFuture<Boolean> closed) {
    Patience.until("it has closed", closed::isDone);
    assertTrue(closed.join(), "it gave up messages in flight");
  }

  @Test
  void theLastRelaySendsAllRowsThoughItHasJustStarted() {
    append("orders", 200);
    assertCloses(beginClosing(start()));
    assertEquals(200, broker.stored("orders"));
    assertEquals(0, outbox.pending().rows());
    assertFalse(warnings.contain(remaining));
  }

  @Test
  void aRelayWhosePeerHasJustLeftSendsTheRowsOfAllLanes() {
    outbox.beat("peer", ENDLESS);
    OutboxRelay relay = start();
    Patience.until("it has its share", () -> relay.lanes() > 0);
    append("orders", 200);
    outbox.leave("peer");
    assertCloses(beginClosing(relay));
    assertEquals(200, broker.stored("orders"));
  }

  @Test
  void aRelayWithAPeerLeavesTheBacklogToItWithoutAWarning() {
    outbox.beat("peer", ENDLESS);
    append("orders", 200);
    assertCloses(beginClosing(start()));
    assertTrue(outbox.pending().rows() > 0);
    assertFalse(warnings.contain(remaining));
  }

  @Test
  void aRelayThatNeverGotALaneReportsTheRowsThatRemain() {
    outbox.beat("killed", ENDLESS);
    outbox.take("killed", outbox.lanes(), ENDLESS);
    append("orders", 200);
    assertCloses(beginClosing(start()));
    assertTrue(warnings.contain(outbox.name() + " has closed before it got a lane"));
    assertTrue(warnings.contain("Messages that wait for another relay: 200"));
  }

  @Test
  void aRelayWhosePeerLeavesAtTheSameMomentReportsTheRowsThatRemain() {
    outbox.beat("peer", ENDLESS);
    append("orders", 200);
    InvocationHandler leavingTogether =
        (_, method, arguments) -> {
          if (method.getName().equals("leave")) {
            outbox.leave("peer");
          }
          return method.invoke(outbox, arguments);
        };
    OutboxStore store =
        (OutboxStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {OutboxStore.class}, leavingTogether);
    assertCloses(beginClosing(OutboxRelay.of(store, broker.producer()).start()));
    assertTrue(warnings.contain(remaining + outbox.pending().rows()));
  }

  @Test
  void theLastRelayReportsRowsThatItCannotSendInsteadOfWaiting() {
    broker.onLookup(_ -> {
      throw new TransportException(Verdict.REFUSED, "no such topic");
    });
    append("audit", 3);
    assertCloses(beginClosing(start()));
    assertTrue(warnings.contain(remaining + 3));
  }

  @Test
  void aClosingRelayServesHealthyTopicsAndStillWaitsForSlowConfirms() {
    outbox.beat("peer", ENDLESS);
    broker.doesNotAnswer(message -> message.topic().equals("audit"));
    append("audit", 20);
    OutboxRelay relay = start();
    Patience.until("messages are in flight", () -> broker.unanswered() > 0);
    CompletableFuture<Boolean> closed = beginClosing(relay);
    try {
      append("orders", 20);
      Patience.until("orders are sent", () -> broker.stored("orders") > 0);
      assertFalse(closed.isDone());
    } finally {
      broker.recover();
    }
    assertCloses(closed);
    assertEquals(40, broker.stored("audit") + broker.stored("orders") + outbox.pending().rows());
  }
}
