// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.TravellingOrders;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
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

  private final CancellingControl control = new CancellingControl();

  /** Cancels the search once it has read a number of messages. */
  private static final class CancellingControl implements SearchControl {
    long cancelAfter = Long.MAX_VALUE;
    long read;

    @Override
    public void showProgress(String topic, long done, long total) {
      read = topic.endsWith("-dead") ? read : done;
    }

    @Override
    public boolean isCancelled() {
      return read >= cancelAfter;
    }

    @Override
    public String remedy(Bound bound) {
      return bound.name();
    }
  }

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

  @Test
  void aCancelledSearchKeepsItsMatchesAndNamesTheRest() {
    orders.send("anna", "first", "second", "third");
    control.cancelAfter = 2;
    StoreConnector store =
        new StoreConnector(orders.store, Optional.empty(), Optional.empty(), Patience.connect());

    SearchResult found =
        new MessageSearch(
                request("anna", 10),
                control,
                () -> orders.bowline,
                List.of(store),
                String::valueOf,
                List.of())
            .search(
                orders.topic,
                List.of(),
                new SearchRequest.DeadLetterTopics(
                    List.of(), Map.of(), SearchRequest.Choice.NAMED));

    assertEquals(List.of("first", "second"), found.messages().stream().map(one -> one.id).toList());
    assertEquals(
        List.of(
            "the key's lanes of topic " + orders.topic,
            "kept messages in the store",
            "retry store in the store",
            "recorded letters in the store",
            "the groups in the store",
            "inbox in the store",
            "dedupe store in the store"),
        found.unchecked().stream()
            .filter(part -> part.why().equals(SearchControl.CANCELLED))
            .map(SkippedCheck::what)
            .toList());
  }

  private List<String> found(String key, int limit) {
    SearchFindings findings =
        new SearchFindings(
            request(key, limit),
            orders.topic,
            new TimeLimitedTopicReader(control, Patience.limit()),
            NameSpellings.EXACT);
    new TopicSearch(admin, findings).readMessages();
    return findings.sightings().map(Sighting::id).toList();
  }

  private SearchRequest request(String key, int limit) {
    return new SearchRequest(
        new MessageMatcher(
            new SearchRequest.Criteria(
                null, key, null, false, Set.of(), TimeRange.parse(null, null, null, Instant.EPOCH)),
            OptionalInt.empty(),
            false,
            null),
        false,
        false,
        limit,
        Long.MAX_VALUE,
        Patience.limit());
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
