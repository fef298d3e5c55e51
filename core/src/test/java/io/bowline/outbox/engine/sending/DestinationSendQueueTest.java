// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** How the messages of one destination reach the producer. */
final class DestinationSendQueueTest {
  private final List<Runnable> threads = new ArrayList<>();
  private final List<String> events = new ArrayList<>();
  private final DestinationSendQueue handOvers =
      new DestinationSendQueue(threads::add, this::sendNow);
  private int room = Integer.MAX_VALUE;
  private boolean wanted = true;
  private Runnable whileBlocked = () -> {};

  private List<StartedRowSend> sendNow(List<DestinationSendQueue.QueuedRowSend> rows) {
    int taken = Math.min(room, rows.size());
    room -= taken;
    events.add("batch of " + taken);
    return Collections.nCopies(taken, new StartedRowSend(new CompletableFuture<>(), null, false));
  }

  private final class Row implements DestinationSendQueue.QueuedRowSend {
    private final int id;

    Row(int id) {
      this.id = id;
    }

    @Override
    public OutboxRow row() {
      return new OutboxRow(id, 0, Message.to("orders").id("id-" + id));
    }

    @Override
    public @Nullable KeyPipelinePosition positionInPipeline() {
      return null;
    }

    @Override
    public boolean shouldStillSend() {
      return wanted;
    }

    @Override
    public void send() {
      whileBlocked.run();
      events.add(id + " alone");
    }

    @Override
    public void watchResult(StartedRowSend sending) {
      events.add(id + " in batch");
    }

    @Override
    public void returnUnsent() {
      events.add(id + " given back");
    }
  }

  private void handOver(int count) {
    for (int id = 1; id <= count; id++) {
      handOvers.add(new Row(id));
    }
    assertTrue(handOvers.hasUnsentMessages());
    threads.removeFirst().run();
    assertFalse(handOvers.hasUnsentMessages());
  }

  @Test
  void waitingMessagesGoInBoundedBatches() {
    handOver(300);
    assertEquals(
        List.of("batch of 256", "batch of 44"),
        events.stream().filter(event -> !event.endsWith("in batch")).toList());
    assertEquals(302, events.size());
  }

  @Test
  void messagesWithoutRoomGoOneAtATimeInOrder() {
    room = 2;
    handOver(4);
    assertEquals(List.of("batch of 2", "1 in batch", "2 in batch", "3 alone", "4 alone"), events);
  }

  @Test
  void aMessageThatArrivesWhileTheThreadWorksIsSentByThatThread() {
    room = 0;
    whileBlocked =
        () -> {
          whileBlocked = () -> {};
          handOvers.add(new Row(2));
        };
    handOver(1);
    assertEquals(List.of("batch of 0", "1 alone", "batch of 0", "2 alone"), events);
    assertEquals(List.of(), threads);
  }

  @Test
  void theRestOfABatchCanBeWithdrawnWhileOneMessageWaitsForRoom() {
    room = 1;
    whileBlocked =
        () -> {
          wanted = false;
          handOvers.returnCancelledSends();
        };
    handOver(4);
    assertEquals(
        List.of("batch of 1", "1 in batch", "3 given back", "4 given back", "2 alone"), events);
  }
}
