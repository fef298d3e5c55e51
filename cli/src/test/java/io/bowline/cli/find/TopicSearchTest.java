// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.access.TravellingOrders;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The search of a grown topic whose new lanes answer before the old ones, as Kafka's may. */
final class TopicSearchTest {
  private final TravellingOrders orders =
      new TravellingOrders(
          InMemoryBroker.named("search-" + UUID.randomUUID()).address(), TravellingOrders.h2());

  private final BrokerAdmin admin =
      new BrokerAdmin() {
        @Override
        public Provisioning provide(TopicSpec topic, Provisioning.Mode mode) {
          throw new UnsupportedOperationException();
        }

        @Override
        public Optional<BacklogCursor> browse(String topic, String group) {
          return orders.bowline.admin().browse(topic, orders.billing).map(HighestLaneFirst::new);
        }
      };

  @AfterEach
  void close() {
    orders.close();
  }

  @Test
  void theMessagesOfAKeyAreListedInTheOrderOfSending() {
    assertEquals(List.of("first", "second", "third"), found(orders.sendWhileGrowing(), 3));
  }

  @Test
  void theLimitKeepsTheNewestMessagesOfAKey() {
    assertEquals(List.of("second", "third"), found(orders.sendWhileGrowing(), 2));
  }

  private List<String> found(String key, int limit) {
    PrintWriter unread = new PrintWriter(Writer.nullWriter());
    Terminal terminal = Terminal.of(unread, unread, InputStream.nullInputStream(), false, Map.of());
    ProgressLine progress = new ProgressLine(terminal, new CommandOutput(terminal));
    MessageSearchState findings = new MessageSearchState(orders.topic, null, key, limit);
    new TopicSearch(admin, findings)
        .readMessages(new TimeLimitedTopicReader(progress, Duration.ofDays(1)), false);
    return findings.sortedLocations().stream().map(MessageLocation::id).toList();
  }

  private record HighestLaneFirst(BacklogCursor cursor) implements BacklogCursor {
    @Override
    public List<Delivery> next(Duration wait) {
      List<Delivery> all = new ArrayList<>();
      while (!cursor.isAtEnd()) {
        all.addAll(cursor.next(wait));
      }
      all.sort(Comparator.comparingInt(one -> -one.asReceived().origin().lane()));
      return all;
    }

    @Override
    public void rewind(@Nullable String key) {
      cursor.rewind(key);
    }

    @Override
    public long size() {
      return cursor.size();
    }

    @Override
    public boolean isAtEnd() {
      return cursor.isAtEnd();
    }

    @Override
    public List<Loss> losses() {
      return cursor.losses();
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
