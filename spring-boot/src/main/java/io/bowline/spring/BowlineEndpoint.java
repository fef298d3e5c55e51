// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.backlog.BacklogView;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.outbox.OutboxHealth;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.engine.RetryStoreAwareConsumer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/** {@code /actuator/bowline}: the consumers and the outbox of this service. Thread-safe. */
@Endpoint(id = "bowline")
public final class BowlineEndpoint {
  private final MessagingComponents consumersAndRelays;

  BowlineEndpoint(MessagingComponents consumersAndRelays) {
    this.consumersAndRelays = consumersAndRelays;
  }

  /**
   * Each consumer with its limits, health, backlog, missing messages and parked keys; and how many
   * messages wait in the outbox. Of a retry store it shows the last count, and no keys. Asks
   * neither broker nor database.
   */
  @ReadOperation
  public Map<String, Object> read() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put(
        "consumers",
        consumersAndRelays.consumers().stream().map(BowlineEndpoint::describeConsumer).toList());
    consumersAndRelays
        .relaysByName()
        .forEach((name, relay) ->
            relay.relayHealth().ifPresent(health -> all.put(name, describeOutbox(health))));
    return all;
  }

  static Map<String, Object> describeLimits(ReliableConsumer consumer) {
    Map<String, Object> shown = new LinkedHashMap<>();
    shown.put("topic", consumer.topic());
    shown.put("group", consumer.group());
    shown.put("concurrency", consumer.concurrency());
    consumer.rateLimit().ifPresent(perSecond -> shown.put("rateLimit", perSecond));
    shown.put("paused", consumer.isPaused());
    return shown;
  }

  private static Map<String, Object> describeConsumer(ReliableConsumer consumer) {
    BacklogView backlog = consumer.backlog();
    Map<String, Object> shown = describeLimits(consumer);
    shown.put("status", consumer.health().status());
    shown.put("reasons", consumer.health().reasons());
    backlog.messages().ifPresent(messages -> shown.put("backlog", messages));
    shown.put("backlogQuality", backlog.quality());
    consumer.backlogAdvice().ifPresent(advice -> shown.put("backlogAdvice", advice.text()));
    shown.put("gaps", consumer.gaps().stream().map(Object::toString).toList());
    if (consumer instanceof RetryStoreAwareConsumer storing) {
      shown.put("parkedKeys", storing.keysParkedInMemory());
      storing
          .lastStoreSummary()
          .ifPresent(count -> shown.put("retryStore", describeRetryStore(count)));
    } else {
      shown.put("parkedKeys", consumer.parkedKeys());
    }
    return shown;
  }

  private static Map<String, Object> describeRetryStore(StoredKeys.Summary summary) {
    Map<String, Object> shown = new LinkedHashMap<>();
    shown.put("keys", summary.keys());
    shown.put("parked", summary.parked());
    shown.put("messages", summary.messages());
    shown.put("oldest", summary.oldest().toString());
    return shown;
  }

  private static Map<String, Object> describeOutbox(OutboxHealth health) {
    Map<String, Object> shown = new LinkedHashMap<>();
    shown.put("status", health.status());
    shown.put("reasons", health.reasons());
    shown.put("waiting", health.pending().rows());
    shown.put("oldest", health.pending().oldest().toString());
    shown.put("parked", health.pending().parked());
    return shown;
  }
}
