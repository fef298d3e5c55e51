// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The replicas of the service, and the orders that a load balancer spreads over the ready ones. */
final class Deployment implements AutoCloseable {
  static final int REPLICAS = 3;
  static final int ORDERS_PER_SECOND = 20;
  private static final int CUSTOMERS = 100;
  private static final int ORDERS_PER_BAD_ORDER = 200;

  private final List<String> command;
  private final Path logFolder;
  private final List<ReplicaProcess> launched = new CopyOnWriteArrayList<>();
  private final Deque<ReplicaProcess> spares = new ArrayDeque<>();
  private final List<ReplicaProcess> ready = new ArrayList<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  /** A frozen replica cannot notice that the benchmark was interrupted. */
  private final Thread shutdownHook = new Thread(() -> launched.forEach(ReplicaProcess::kill));

  private int nextOrder;
  private boolean hasBadOrders;

  Deployment(List<String> command, Path logFolder) {
    this.command = command;
    this.logFolder = logFolder;
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Loads the JVMs for this many calls of {@link #addReplica}. */
  void loadSpares(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      ReplicaProcess spare =
          new ReplicaProcess("replica-" + (launched.size() + 1), command, logFolder);
      launched.add(spare);
      spares.add(spare);
    }
    for (ReplicaProcess spare : spares) {
      spare.awaitLoaded();
    }
  }

  void addReplica() throws IOException {
    ReplicaProcess replica = spares.remove();
    replica.start();
    route(replica);
  }

  synchronized ReplicaProcess oldest() {
    return ready.getFirst();
  }

  /** Gives no more orders to the oldest replica, and returns it. */
  synchronized ReplicaProcess unrouteOldest() {
    return ready.removeFirst();
  }

  synchronized void route(ReplicaProcess replica) {
    ready.add(replica);
  }

  /** Places orders at a fixed rate until the result is cancelled. */
  Future<?> startOrders() {
    return timer.scheduleAtFixedRate(
        this::placeOrder, 0, 1_000 / ORDERS_PER_SECOND, TimeUnit.MILLISECONDS);
  }

  synchronized int nextOrder() {
    return nextOrder;
  }

  synchronized void includeBadOrders() {
    hasBadOrders = true;
  }

  /** A bad order has a customer of its own, so that no other order has a reason to wait for it. */
  private synchronized void placeOrder() {
    int id = nextOrder++;
    boolean bad = hasBadOrders && id % ORDERS_PER_BAD_ORDER == 0;
    ready
        .get(id % ready.size())
        .placeOrder(id, bad ? "unknown-" + id : "customer-" + id % CUSTOMERS, !bad);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    launched.forEach(ReplicaProcess::kill);
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}
