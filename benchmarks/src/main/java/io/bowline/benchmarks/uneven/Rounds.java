// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.uneven.UnevenFixture.Peer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Lets the consumers take turns, in an order that is reversed each round. */
final class Rounds {
  private Rounds() {}

  /** One turn of a consumer. */
  @FunctionalInterface
  interface Play<T> {
    T turn(Peer peer) throws Exception;
  }

  /** The results after the warm-ups, by the name of the consumer. */
  static <T> Map<String, List<T>> of(
      Options options, UnevenFixture fixture, String scenario, Play<T> play) throws Exception {
    List<Peer> order = new ArrayList<>(fixture.peers());
    order.removeIf(peer -> !options.wants(scenario, peer.name()));
    Map<String, List<T>> results = new LinkedHashMap<>();
    for (int round = -options.warmUps(); round < options.rounds(); round++) {
      for (Peer peer : order) {
        List<T> own = results.computeIfAbsent(peer.name(), name -> new ArrayList<>());
        T result = play.turn(peer);
        String label = round < 0 ? "warm-up" : "round " + (round + 1);
        System.err.printf("  %s, %-8s %-33s %s%n", scenario, label, peer.name(), result);
        if (round >= 0) {
          own.add(result);
        }
      }
      Collections.reverse(order);
    }
    return results;
  }
}
