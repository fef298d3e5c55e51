// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.testkit.Patience;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * A fixed number of requests by concurrent clients. Two clients at a time change the row of one
 * customer, one by an order and one by a new address. A client ends at its first failure.
 */
final class Traffic {
  private static final List<String> CUSTOMERS =
      List.of("anna", "ben", "cleo", "dan", "eva", "finn", "gus", "hana");
  private static final int CLIENTS = 6;
  private static final int REQUESTS_OF_A_CLIENT = 24;

  private final AtomicInteger answered = new AtomicInteger();
  private final AtomicInteger ordered = new AtomicInteger();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> clients;

  /** Starts it, and returns when it is under way. */
  Traffic(List<Replica> replicas) {
    clients =
        CompletableFuture.allOf(
            IntStream.range(0, CLIENTS)
                .mapToObj(client ->
                    CompletableFuture.runAsync(
                        () -> send(client, replicas), task -> new Thread(task).start()))
                .toArray(CompletableFuture<?>[]::new));
    Patience.until("it is under way", () -> answered.get() >= 2 * CLIENTS || clients.isDone());
  }

  private void send(int client, List<Replica> replicas) {
    for (int request = 0; request < REQUESTS_OF_A_CLIENT; request++) {
      Replica replica = replicas.get((client + request) % replicas.size());
      String customer = "/customers/" + CUSTOMERS.get((client / 2 + request) % CUSTOMERS.size());
      boolean orders = client % 2 == 0;
      int status =
          orders
              ? replica.request("POST", customer + "/orders?product=espresso")
              : replica.request("PUT", customer + "/address?address=" + System.nanoTime());
      if (status != 200) {
        failures.add(status + " for " + customer);
        return;
      }
      answered.incrementAndGet();
      ordered.addAndGet(orders ? 1 : 0);
    }
  }

  /** Waits for its end, and returns the requests that failed. */
  List<String> awaitFailures() {
    clients.join();
    return List.copyOf(failures);
  }

  /** How many orders were confirmed to their clients. */
  int ordered() {
    return ordered.get();
  }
}
