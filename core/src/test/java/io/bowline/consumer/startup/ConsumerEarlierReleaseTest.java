// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.LoggedLines;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.TimeSkipper;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.move.engine.PlacementStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer warns if it ignores what an earlier release of its service has stored. */
final class ConsumerEarlierReleaseTest {
  private static final String TOPIC = "subscriptions";

  private final ScriptedTransport broker = new ScriptedTransport().topic(TOPIC, 1).identified();
  private final TimeSkipper time = new TimeSkipper();
  private final Connected connection = broker.connected().machine(time.machine());
  private final FakeDatabase database = new FakeDatabase();
  private final LoggedLines warnings = new LoggedLines("io.bowline.warnings");
  private final List<ReliableConsumer> consumers = new ArrayList<>();

  /** The retry store of the service, for which no consumer asks. */
  private final class UnusedRetryStore implements RetryStore, PlacementStore.Source {
    @Override
    public StoredKeys keys(String topic, String group) {
      throw new UnsupportedOperationException();
    }

    @Override
    public RetryQueues queues(String topic, String group) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Set<String> groups(String topic) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Optional<PlacementStore> placements() {
      return Optional.of(database);
    }
  }

  @AfterEach
  void close() {
    consumers.forEach(ReliableConsumer::close);
    warnings.close();
  }

  /** Starts the only group of a service. It uses stores if its handler has an inbox. */
  private void startService(String group, Handler handler) {
    ConsumerBuilder builder = new ConsumerBuilder(connection, TOPIC, group);
    boolean usesStores = HandlerStores.of(handler).isInbox();
    ConsumerInternals.of(builder)
        .describeService(
            new ServiceDescription(
                (name, _) -> name.equals(group), new UnusedRetryStore(), usesStores, false, null));
    consumers.add(builder.start(handler));
  }

  private String awaitWarning(String text) {
    Await.until("a warning says " + text, () -> !warnings.with(text).isEmpty());
    return warnings.with(text).getFirst();
  }

  @ParameterizedTest(name = "after {0} min")
  @ValueSource(ints = {1, 10})
  void aServiceWithoutStoresLooksForUnreadRetriesOnlyAfterItsStart(int minutes) {
    startService("mailing", _ -> {});
    // Checks run in order, so one at the start of the first service would precede this warning.
    startService("shipping", database.inbox(_ -> {}));
    awaitWarning("Group shipping of subscriptions has 3 messages in the retry store");
    assertEquals(List.of("shipping"), database.countedGroups);

    time.runTasksDelayedBy(Duration.ofMinutes(minutes));

    awaitWarning("Group mailing of subscriptions has 3 messages in the retry store");
  }

  @Test
  void aHangingDatabaseDelaysNoCheckOfAnotherConnection() {
    FakeDatabase hanging = new FakeDatabase();
    CompletableFuture<Void> answer = new CompletableFuture<>();
    hanging.countAnswer = answer;
    try {
      consumers.add(
          new ConsumerBuilder(broker.connected(), TOPIC, "mailing").start(hanging.inbox(_ -> {})));
      Await.until("the first check hangs", () -> !hanging.countedGroups.isEmpty());

      startService("shipping", database.inbox(_ -> {}));

      awaitWarning("Group shipping of subscriptions has 3 messages in the retry store");
    } finally {
      answer.complete(null);
    }
  }
}
