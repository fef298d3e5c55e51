// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.handlers;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.transport.ScriptedSubscription;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One message of a lane at a time, whatever the keys. */
class OrderPerLaneTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final ConsumerBuilder builder = fixture.builder.orderPerLane();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aLaneWaitsForItsFirstMessageThroughRetriesWhileAnotherContinues()
      throws InterruptedException {
    fixture.hold("a");
    fixture.fail("a", new IOException("made by the test"));
    ScriptedSubscription member = fixture.start();
    member.deliver(0, "a", "a", Map.of());
    fixture.awaitBegun("a");
    member.deliver(0, null, "none", Map.of());
    member.deliver(0, "b", "b", Map.of());
    member.deliver(1, "c", "c", Map.of());
    awaitAccepted(member, "c");
    fixture.release("a");
    awaitAccepted(member, "c", "a", "none", "b");
    assertEquals(List.of("a", "c", "a", "none", "b"), fixture.begun);
  }

  @ParameterizedTest
  @CsvSource({"true, a1 a2 b1|a3", "false, a1 a2|b1|a3"})
  void aBatchHasConsecutiveMessages(boolean acrossKeys, String expected)
      throws InterruptedException {
    List<String> calls = new CopyOnWriteArrayList<>();
    BatchHandler handler =
        batch -> calls.add(String.join(" ", batch.stream().map(Received::text).toList()));
    ReliableConsumer consumer =
        acrossKeys ? builder.startBatchesAcrossKeys(3, handler) : builder.startBatches(3, handler);
    try (consumer) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      List<String> texts = List.of("a1", "a2", "b1", "a3");
      member.inPoll(() -> texts.forEach(text -> member.deliver(text.substring(0, 1), text))).join();
      awaitAccepted(member, "a1", "a2", "b1", "a3");
    }
    assertEquals(expected, String.join("|", calls));
  }

  @Test
  void sharedLanesAreRefused() {
    fixture.broker.shareLanesInTurns();
    assertRefused("shares these lanes");
  }

  @Test
  void aRetryStoreIsRefused() {
    builder.retryStore(new InMemoryRetryStore(), Duration.ZERO);
    assertRefused("order per lane forbids");
  }

  private void assertRefused(String reason) {
    String said = assertThrows(IllegalStateException.class, fixture::start).toString();
    assertTrue(said.contains(reason), said);
  }
}
