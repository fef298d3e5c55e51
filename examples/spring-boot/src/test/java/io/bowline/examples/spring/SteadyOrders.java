// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.IntStream;

/**
 * A few orders a second, for as long as a deployment takes. Each customer in turn orders from all
 * replicas at once, so that several messages of one key are under way together.
 */
final class SteadyOrders implements AutoCloseable {
  /** They are so many that each member of a group has some. */
  static final List<String> CUSTOMERS =
      IntStream.range(0, 40).mapToObj(number -> "customer-" + number).toList();

  private static final long PAUSE_MILLIS = 250;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService clients = Executors.newCachedThreadPool();
  private final List<Replica> replicas = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private int turn;

  SteadyOrders() {
    var _ = timer.scheduleWithFixedDelay(this::order, 0, PAUSE_MILLIS, MILLISECONDS);
  }

  private synchronized void order() {
    String path = "/customers/" + CUSTOMERS.get(turn++ % CUSTOMERS.size()) + "/orders";
    List<CompletableFuture<Integer>> answers =
        replicas.stream()
            .map(one -> supplyAsync(() -> one.request("POST", path + "?product=espresso"), clients))
            .toList();
    answers.stream()
        .map(CompletableFuture::join)
        .filter(status -> status != 200)
        .forEach(status -> failures.add(status + " for " + path));
  }

  synchronized void include(Replica replica) {
    replicas.add(replica);
  }

  /** Returns when the replica has answered its last request. */
  synchronized void exclude(Replica replica) {
    replicas.remove(replica);
  }

  synchronized List<String> failures() {
    return List.copyOf(failures);
  }

  @Override
  public synchronized void close() {
    replicas.clear();
    timer.shutdown();
    clients.shutdown();
  }
}
