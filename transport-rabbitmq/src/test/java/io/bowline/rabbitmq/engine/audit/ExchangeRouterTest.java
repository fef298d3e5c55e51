// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Binding;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Exchange;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Reach;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ExchangeRouterTest {
  private final Map<String, Exchange> exchanges = new HashMap<>();
  private final Map<String, String> alternates = new HashMap<>();

  private void declare(String name, String type, Binding... bindings) {
    exchanges.put(name, new Exchange(type, List.of(bindings)));
  }

  private Reach reach(String exchange, @Nullable String key) {
    return new ExchangeRouter(
            name ->
                name.equals("hidden")
                    ? Fact.unknown("refused", "ask")
                    : Fact.of(Optional.ofNullable(exchanges.get(name))),
            name -> Fact.of(Optional.ofNullable(alternates.get(name))),
            () -> Fact.of(List.of("target", "other")))
        .reach(exchange, Optional.ofNullable(key), "target"::equals);
  }

  @ParameterizedTest
  @CsvSource({
    "fanout, a, , ALL", "direct, a, a, ALL", "direct, '#', a, NONE", "direct, a, , SOME",
    "topic, '#', , ALL", "topic, a.*, , SOME", "topic, a.*, a.b, ALL", "topic, a.*, a, NONE",
    "topic, a.*, a.b.c, NONE", "topic, a.#, a, ALL", "topic, '#.c', a.b.c, ALL",
        "topic, a.#.c, a.b, NONE",
    "topic, *, '', NONE", "headers, a, b, SOME", "x-plugin, a, a, SOME"
  })
  void aBindingMatchesByTheTypeOfItsExchange(
      String type, String bindingKey, @Nullable String key, Reach expected) {
    declare("x", type, new Binding("target", true, bindingKey));
    assertEquals(expected, reach("x", key));
  }

  @Test
  void theDefaultExchangeRoutesByTheNameOfAQueue() {
    assertEquals(Reach.ALL, reach("", "target"));
    assertEquals(Reach.NONE, reach("", "other"));
    assertEquals(Reach.NONE, reach("", "missing"));
  }

  @Test
  void bindingsBetweenExchangesAreFollowedEvenInACycle() {
    declare("x", "fanout", new Binding("y", false, ""));
    declare("y", "direct", new Binding("x", false, "a"), new Binding("target", true, "b"));
    assertEquals(Reach.NONE, reach("x", "a"));
    assertEquals(Reach.ALL, reach("x", "b"));
  }

  @Test
  void anAlternateExchangeGetsOnlyWhatNoBindingMatches() {
    declare("x", "direct", new Binding("other", true, "a"));
    declare("rest", "fanout", new Binding("target", true, ""));
    alternates.put("x", "rest");
    assertEquals(Reach.NONE, reach("x", "a"));
    assertEquals(Reach.ALL, reach("x", "b"));
    assertEquals(Reach.SOME, reach("x", null));
  }

  @Test
  void aMissingExchangeDiffersFromOneThatCannotBeRead() {
    assertEquals(Reach.NONE, reach("missing", "a"));
    assertEquals(Reach.UNREAD, reach("hidden", "a"));
  }
}
