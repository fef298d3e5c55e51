// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Binding;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Exchange;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Reach;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Where the dead letters of billing's queue arrive. */
final class RabbitRoutingChecksTest {
  private static final String BILLING = "orders.billing.0";

  private final Map<String, Exchange> exchanges = new HashMap<>();

  private void bind(String exchange, String key, String... queues) {
    List<Binding> bindings = Stream.of(queues).map(one -> new Binding(one, true, key)).toList();
    exchanges.put(exchange, new Exchange("direct", bindings));
  }

  private Reach deadLetterReach(Map<String, Object> policy) {
    ExchangeRouter router =
        new ExchangeRouter(
            name -> Fact.of(Optional.ofNullable(exchanges.get(name))),
            _ -> Fact.of(Optional.empty()),
            () -> Fact.of(List.of()));
    return new RabbitRoutingChecks("orders", new TopicLayout(1, true), router)
        .deadLetterReach(new RabbitQueueInfo(BILLING, "quorum", true, Map.of(), policy, List.of()));
  }

  @Test
  void aCopyForAnotherGroupOfTheTopicIsNoDeadLetter() {
    bind("orders", "0", BILLING, "orders.mail.0");
    assertEquals(Reach.NONE, deadLetterReach(Map.of("dead-letter-exchange", "orders")));
    bind("orders", "0", BILLING, "letters");
    assertEquals(Reach.ALL, deadLetterReach(Map.of("dead-letter-exchange", "orders")));
  }

  @Test
  void aDeadLetterThatReturnsToItsQueueIsDropped() {
    bind("again", "0", BILLING);
    assertEquals(Reach.NONE, deadLetterReach(Map.of("dead-letter-exchange", "again")));
  }

  @Test
  void aDeadLetterRoutingKeyReplacesTheKeyOfTheLane() {
    bind("dead", "failed", "letters");
    assertEquals(Reach.NONE, deadLetterReach(Map.of("dead-letter-exchange", "dead")));
    assertEquals(
        Reach.ALL,
        deadLetterReach(
            Map.of("dead-letter-exchange", "dead", "dead-letter-routing-key", "failed")));
  }
}
