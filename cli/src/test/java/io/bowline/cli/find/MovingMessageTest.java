// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.TravellingOrders;
import io.bowline.cli.access.StoreConnector;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A message that fails while a search runs is not taken for an acknowledged one. */
final class MovingMessageTest {
  private final TravellingOrders orders =
      new TravellingOrders(
          InMemoryBroker.named("search-" + UUID.randomUUID()).address(), TravellingOrders.h2());

  /** The topics that the search has read, once for each message. */
  private final List<String> reads = new ArrayList<>();

  @AfterEach
  void close() {
    orders.close();
  }

  @Test
  void aMessageIsFollowedIntoTheRetryStore() {
    assertEquals(
        List.of("ACKNOWLEDGED FAILED", "RETRYING FAILED"),
        search(() -> orders.moveToRetryStore(orders.billing), () -> {}));
  }

  @Test
  void aMessageIsFollowedFromTheRetryStoreToTheDeadLetters() {
    assertEquals(
        List.of("ACKNOWLEDGED FAILED", "DEAD_LETTER FAILED"),
        search(() -> orders.moveToRetryStore(orders.billing), this::moveToDeadLetters));
  }

  @Test
  void unchangedDeadLettersAreReadOnce() {
    orders.send("bert", "other");
    Runnable acknowledgeAll = () -> orders.rejectKey("bert", orders.dead);
    assertEquals(List.of("ACKNOWLEDGED ACKNOWLEDGED"), search(acknowledgeAll, () -> {}));
    assertEquals(List.of(orders.dead), reads.stream().filter(orders.dead::equals).toList());
  }

  private void moveToDeadLetters() {
    JdbcRetryStore retries = JdbcRetryStore.in(orders.database);
    StoredKeys keys = retries.keys(orders.topic, orders.billing);
    keys.retry("anna");
    try (ReliableConsumer _ =
        orders
            .bowline
            .consumer(orders.topic, orders.billing)
            .retryStore(retries, Duration.ofSeconds(5))
            .deadLetters(orders.dead)
            .start(_ -> {
              throw new Unprocessable("no such user");
            })) {
      Patience.until("it has left the store", () -> keys.summary().messages() == 0);
    }
  }

  /**
   * Sends an order and searches for it as the console does, which scans the tables before it reads
   * any topic. Returns the state and the verdict of each place.
   */
  private List<String> search(Runnable afterTables, Runnable whileTopicIsRead) {
    orders.send("anna", "a");
    SearchControl control =
        new SearchControl() {
          @Override
          public void showProgress(String topic, long done, long total) {
            if (topic.equals(orders.topic) && !reads.contains(topic)) {
              whileTopicIsRead.run();
            }
            reads.add(topic);
          }

          @Override
          public boolean isCancelled() {
            return false;
          }

          @Override
          public String remedy(Bound bound) {
            return bound.name();
          }
        };
    MessageMatcher matcher =
        new MessageMatcher(
            SearchRequest.Criteria.asTyped(
                "anna", TimeRange.parse(null, null, null, Instant.EPOCH)),
            OptionalInt.empty(),
            false,
            null);
    MessageSearch search =
        new MessageSearch(
            new SearchRequest(matcher, false, true, 10, 10, Patience.limit()),
            control,
            () -> orders.bowline,
            List.of(
                new StoreConnector(
                    orders.store, Optional.empty(), Optional.empty(), Patience.connect())),
            String::valueOf,
            List.of(orders.topic));
    assertEquals(List.of(), search.findTopicsWithMatches());
    afterTables.run();
    SearchResult found =
        search.search(
            orders.topic,
            List.of(),
            new SearchRequest.DeadLetterTopics(List.of(), Map.of(), SearchRequest.Choice.NONE));
    assertEquals(List.of(), found.unchecked());
    FoundMessage message = found.messages().getFirst();
    return message.sightings.stream()
        .map(one -> one.place().state() + " " + message.verdictOf(one))
        .toList();
  }
}
