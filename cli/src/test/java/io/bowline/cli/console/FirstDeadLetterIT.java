// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.TravellingOrders;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.find.TimeRange;
import io.bowline.cli.repair.Store;
import io.bowline.gap.GapStore;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.micrometer.observation.transport.Kind;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A dead-letter topic gets its first letter after the console's search has seen it empty. */
@Tag("long")
final class FirstDeadLetterIT {
  private final String address = Servers.kafka().address();

  @ParameterizedTest
  @ValueSource(strings = {"accounts.dead", "failures"})
  void theLetterOfAnAcknowledgedMessageIsFound(String ending) {
    String dead = UUID.randomUUID() + "-" + ending;
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.bowline.admin().ensure(TopicSpec.of(dead));
      orders.send("anna", "a");
      Store store = new ObservedStore(orders, () -> orders.rejectKey("anna", dead));
      assertEquals(List.of(State.ACKNOWLEDGED, State.DEAD_LETTER), search(orders, dead, store));
    }
  }

  private static List<State> search(TravellingOrders orders, String dead, Store store) {
    ConsoleSettings.Named named =
        new ConsoleSettings.Named(List.of(orders.topic), List.of(), List.of(dead), "");
    TimeRange always = TimeRange.parse(null, null, null, Instant.EPOCH);
    try (LazyBrokerConnection connection = new LazyBrokerConnection("", () -> orders.bowline);
        ConsoleStores stores = new ConsoleStores(List.of(store), new PageFormatter(text -> text))) {
      ConsoleSearch search =
          new ConsoleSearch(
              new ConsoleSearch.Question("anna", orders.topic, always, 10, false, null),
              new DeadLetterAccess(
                  connection, new DeadLetterGroupFinder(connection, List.of()), stores),
              stores,
              named,
              ConsoleTopology.fromConfiguredNames(named));
      search.run();
      return search.messages.getFirst().sightings.stream().map(one -> one.place().state()).toList();
    }
  }

  /** The database of the orders. A search opens it after it has listed the broker's topics. */
  private record ObservedStore(TravellingOrders orders, Runnable onOpen) implements Store {
    @Override
    public DataSource database() {
      onOpen.run();
      return orders.database;
    }

    @Override
    public String address() {
      return orders.store;
    }

    @Override
    public Kind kind() {
      return Kind.SQL;
    }

    @Override
    public <T> T gaps(Function<GapStore, T> query) {
      throw new UnsupportedOperationException();
    }
  }
}
