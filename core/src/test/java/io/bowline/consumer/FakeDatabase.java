// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.dedupe.Remembers;
import io.bowline.engine.store.DatabaseInspector;
import io.bowline.engine.store.RequiredStore;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.Received;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.transport.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A database with inboxes and version guards that skip nothing. It records the broker of each
 * group, and has three stored retries for each. Thread-safe.
 */
public final class FakeDatabase implements RequiredStore, PlacementStore, DatabaseInspector {
  private static final Remembers RETENTION = StoreRetention.fixed(Duration.ofDays(30), "The inbox");
  private static final BrokerIdentity ANY_BROKER =
      new BrokerIdentity("any", Set.of("any:0"), new Cluster("", Set.of("any"), Set.of("1")));

  /** The groups whose stored retries were counted. */
  public final List<String> countedGroups = new CopyOnWriteArrayList<>();

  /** A count of stored retries waits for this. */
  public volatile CompletableFuture<Void> countAnswer = CompletableFuture.completedFuture(null);

  private final Map<GroupOrOutbox, TopicBrokerPlacement> placements = new ConcurrentHashMap<>();

  /** An inbox like that of JDBC. It takes batches too. */
  public StoreHandler inbox(Handler work) {
    return new StoreHandler(HandlerStores.inbox(RETENTION, describe(true)), work);
  }

  /** An inbox like that of MongoDB. */
  public StoreHandler inboxWithoutRetryStore(Handler work) {
    return new StoreHandler(HandlerStores.inbox(RETENTION, describe(false)), work);
  }

  public HandlerStores.Database describe(boolean allowsRetryStore) {
    return new HandlerStores.Database(
        this, this, HandlerStores.NO_PURGE, (_, _) -> () -> {}, allowsRetryStore);
  }

  public StoreHandler versionGuard(Handler work) {
    return new StoreHandler(HandlerStores.versionGuard(RETENTION, describe(false)), work);
  }

  /** A handler whose messages belong to several databases. */
  public static Handler routed(
      Handler work, Function<Received, String> bulkheadOf, int maxDatabases) {
    HandlerStores.Routing routing = new HandlerStores.Routing(_ -> "", bulkheadOf, maxDatabases);
    return new StoreHandler(HandlerStores.routedInbox(RETENTION, routing), work);
  }

  /** The handler of an inbox or a version guard. */
  public record StoreHandler(HandlerStores stores, Handler work)
      implements Handler, BatchHandler, HandlerStores.Source {
    @Override
    public void handle(Received message) throws Exception {
      handle(List.of(message));
    }

    @Override
    public void handle(List<Received> messages) throws Exception {
      if (stores.database() != null) {
        HandlerCallContext.registerStores(stores);
      }
      for (Received message : messages) {
        work.handle(message);
      }
    }
  }

  /** Records a group that an earlier release had. */
  public void addGroup(String group, String topic) {
    GroupOrOutbox owner = GroupOrOutbox.group(group, topic);
    placements.put(
        owner,
        new TopicBrokerPlacement(owner, topic, MoveState.SETTLED, ANY_BROKER, 1, null, Set.of()));
  }

  @Override
  public String name() {
    return "database";
  }

  @Override
  public void probe() {}

  @Override
  public boolean couldOutageExplainStall(StalledConsumerState stall) {
    return false;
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
  public boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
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
    countAnswer.join();
    return 3;
  }
}
