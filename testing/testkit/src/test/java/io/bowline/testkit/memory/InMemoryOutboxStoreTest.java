// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.outbox.Scheduled;
import io.bowline.testkit.OutboxStoreConformance;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The outbox in memory keeps the rules of an outbox. */
final class InMemoryOutboxStoreTest extends OutboxStoreConformance {
  private final Map<String, InMemoryOutboxStore> stores = new HashMap<>();

  @Override
  protected synchronized InMemoryOutboxStore open(String name) {
    return stores.computeIfAbsent(name, InMemoryOutboxStore::new);
  }

  @Override
  protected void append(String name, List<Message> messages) {
    open(name).append(messages);
  }

  @Override
  protected void schedule(String name, Message message, Instant due) {
    open(name).schedule(message, due);
  }

  @Override
  protected boolean reschedule(String name, String id, Instant due) {
    return open(name).reschedule(id, due);
  }

  @Override
  protected boolean cancel(String name, String id) {
    return open(name).cancel(id);
  }

  @Test
  void aMessageIsDueByTheGivenClockAndNotAFractionOfAMillisecondEarlier() {
    Instant now = Instant.parse("2040-01-01T00:00:00Z");
    InMemoryOutboxStore store = new InMemoryOutboxStore("trades", Clock.fixed(now, ZoneOffset.UTC));
    store.schedule(Message.to("beans").id("later").key("k"), now.plusNanos(1));
    store.schedule(Message.to("beans").id("now"), now);
    assertEquals(1, store.releaseDue());
    assertEquals(
        List.of(new Scheduled("later", "beans", "k", now.plusMillis(1))), store.scheduled(9));
  }
}
