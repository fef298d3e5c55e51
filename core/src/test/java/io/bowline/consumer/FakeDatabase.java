// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.dedupe.Remembers;
import io.bowline.engine.store.DatabaseInspector;
import io.bowline.engine.store.DeduplicatingHandler;
import io.bowline.engine.store.RequiredStore;
import io.bowline.inbox.engine.HandlerCallContext;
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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A database with inboxes and version guards that skip nothing. It records the broker of each
 * group, and has three stored retries for each. Thread-safe.
 */
public final class FakeDatabase implements RequiredStore, PlacementStore, DatabaseInspector {
  private static final Duration RETENTION = Duration.ofDays(30);
  private static final BrokerIdentity ANY_BROKER =
      new BrokerIdentity("any", Set.of("any:0"), new Cluster("", Set.of("any"), Set.of("1")));

  /** The groups whose stored retries were counted. */
  public final List<String> countedGroups = new CopyOnWriteArrayList<>();

  /** Runs at each probe, and fails it by throwing. */
  public volatile Runnable onProbe = () -> {};

  private final Map<GroupOrOutbox, TopicBrokerPlacement> placements = new ConcurrentHashMap<>();

  /** An inbox like that of JDBC. It takes batches too. */
  public StoreHandler inbox(Handler work) {
    return new Inbox(work, true);
  }

  /** An inbox like that of MongoDB. */
  public StoreHandler inboxWithoutRetryStore(Handler work) {
    return new Inbox(work, false);
  }

  public StoreHandler versionGuard(Handler work) {
    return new StoreHandler(work) {
      @Override
      public boolean canReorder() {
        return true;
      }
    };
  }

  /** Starts a consumer whose messages belong to several databases. */
  public static ReliableConsumer startRouted(
      ConsumerBuilder builder,
      Handler work,
      Function<Received, String> bulkheadOf,
      int maxDatabases) {
    record Routed(Handler work, Duration remembers, String memory) implements Handler, Remembers {
      @Override
      public void handle(Received message) throws Exception {
        work.handle(message);
      }
    }
    return builder.startWithBulkheads(
        new Routed(work, RETENTION, "Each inbox"), bulkheadOf, maxDatabases);
  }

  /** The handler of an inbox or a version guard. */
  public class StoreHandler
      implements Handler, BatchHandler, DeduplicatingHandler, PlacementStore.Source {
    private final Handler work;

    StoreHandler(Handler work) {
      this.work = work;
    }

    @Override
    public void handle(Received message) throws Exception {
      handle(List.of(message));
    }

    @Override
    public void handle(List<Received> messages) throws Exception {
      HandlerCallContext.registerDeduplicatingHandler(this, this);
      for (Received message : messages) {
        work.handle(message);
      }
    }

    @Override
    public Runnable registerConsumer(String topic, String group) {
      return () -> {};
    }

    @Override
    public RequiredStore database() {
      return FakeDatabase.this;
    }

    @Override
    public Optional<PlacementStore> placements() {
      return Optional.of(FakeDatabase.this);
    }
  }

  private final class Inbox extends StoreHandler implements Remembers {
    private final boolean allowsRetryStore;

    Inbox(Handler work, boolean allowsRetryStore) {
      super(work);
      this.allowsRetryStore = allowsRetryStore;
    }

    @Override
    public boolean allowsRetryStore() {
      return allowsRetryStore;
    }

    @Override
    public Duration remembers() {
      return RETENTION;
    }

    @Override
    public String memory() {
      return "The inbox";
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
  public void probe() {
    onProbe.run();
  }

  @Override
  public boolean couldOutageExplainStall(StalledConsumerState stall) {
    return !stall.handlerRunning();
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
    return 3;
  }
}
