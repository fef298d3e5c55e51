// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.LoggedLines;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.TimeSkipper;
import io.bowline.engine.store.DatabaseInspector;
import io.bowline.engine.store.DeduplicatingHandler;
import io.bowline.engine.store.RequiredStore;
import io.bowline.message.Received;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.transport.Await;
import io.bowline.transport.Cluster;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A consumer warns if it ignores what an earlier release of its service has stored. */
final class ConsumerEarlierReleaseTest {
  /** No other test may use it, since the check knows all running consumers of the process. */
  private static final String TOPIC = "subscriptions";

  private static final BrokerIdentity ANY_BROKER =
      new BrokerIdentity("any", Set.of("any:0"), new Cluster("", Set.of("any"), Set.of("1")));

  private final ScriptedTransport broker = new ScriptedTransport().topic(TOPIC, 1).identified();
  private final TimeSkipper time = new TimeSkipper();
  private final Database database = new Database();
  private final LoggedLines warnings = new LoggedLines("io.bowline.warnings");
  private final List<ReliableConsumer> consumers = new ArrayList<>();

  /** Records the broker of each group, and has three stored retries for each. */
  private static final class Database implements PlacementStore, DatabaseInspector {
    final Map<GroupOrOutbox, TopicBrokerPlacement> placements = new ConcurrentHashMap<>();
    final List<String> countedGroups = new CopyOnWriteArrayList<>();

    void addGroup(String group, String topic) {
      GroupOrOutbox owner = GroupOrOutbox.group(group, topic);
      placements.put(
          owner,
          new TopicBrokerPlacement(owner, topic, MoveState.SETTLED, ANY_BROKER, 1, null, Set.of()));
    }

    @Override
    public List<TopicBrokerPlacement> read(GroupOrOutbox owner) {
      return readAll().stream().filter(one -> one.owner().equals(owner)).toList();
    }

    @Override
    public List<TopicBrokerPlacement> readAll() {
      return List.copyOf(placements.values());
    }

    @Override
    public boolean compareAndSet(
        @Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
      placements.put(next.owner(), next);
      return true;
    }

    @Override
    public DatabaseInspector inspector() {
      return this;
    }

    @Override
    public long countStoredRetries(String topic, String group) {
      countedGroups.add(group);
      return 3;
    }
  }

  private final class Inbox
      implements Handler, DeduplicatingHandler, RequiredStore, PlacementStore.Source {
    @Override
    public void handle(Received message) {}

    @Override
    public Runnable registerConsumer(String topic, String group) {
      return () -> {};
    }

    @Override
    public RequiredStore database() {
      return this;
    }

    @Override
    public String name() {
      return "inbox";
    }

    @Override
    public void probe() {}

    @Override
    public boolean couldOutageExplainStall(StalledConsumerState stall) {
      return false;
    }

    @Override
    public Optional<PlacementStore> placements() {
      return Optional.of(database);
    }
  }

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
    ConsumerBuilder builder =
        new ConsumerBuilder(broker.connected().machine(time.machine()), TOPIC, group);
    builder.describeService(group::equals, new UnusedRetryStore(), handler instanceof Inbox);
    consumers.add(builder.start(handler));
  }

  private String awaitWarning(String text) {
    Await.until("a warning says " + text, () -> !warnings.with(text).isEmpty());
    return warnings.with(text).get(0);
  }

  @Test
  void aGroupOfAnotherTopicIsNotTakenForTheFormerNameOfANewGroup() {
    database.addGroup("billing", TOPIC);
    database.addGroup("refunding", "refunds");

    startService("invoicing", new Inbox());

    String warning = awaitWarning("Group invoicing of subscriptions is new");
    assertTrue(warning.contains("lacks: [billing]."), warning);
  }

  @Test
  void aServiceWithoutStoresLooksForUnreadRetriesOnlyAfterTenMinutes() {
    startService("mailing", message -> {});
    // Checks run in order, so one at the start of the first service would precede this warning.
    startService("shipping", new Inbox());
    awaitWarning("Group shipping of subscriptions has 3 messages in the retry store");
    assertEquals(List.of("shipping"), database.countedGroups);

    time.runTasksDelayedBy(Duration.ofMinutes(10));

    awaitWarning("Group mailing of subscriptions has 3 messages in the retry store");
  }
}
