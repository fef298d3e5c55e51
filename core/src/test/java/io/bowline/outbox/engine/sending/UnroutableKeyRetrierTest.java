// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.EmptyOutbox;
import io.bowline.outbox.Parked;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class UnroutableKeyRetrierTest {
  private final Map<String, Parked> parked = new LinkedHashMap<>();
  private final List<Parked> unparked = new ArrayList<>();
  private long time;
  private boolean active = true;
  private Runnable afterListing = () -> {};

  private final UnroutableKeyRetrier probes =
      new UnroutableKeyRetrier(
          "shop",
          new EmptyOutbox() {
            @Override
            public List<Parked> parked(int most) {
              List<Parked> listed = parked.values().stream().limit(most).toList();
              afterListing.run();
              return listed;
            }

            @Override
            public Optional<Parked> findParked(String token) {
              return Optional.ofNullable(parked.get(token));
            }

            @Override
            public boolean unpark(String token) {
              return unparked.add(parked.remove(token));
            }
          },
          () -> active);

  private static String noRoute(String tag) {
    return UnroutableKeyRetrier.noRouteReason(Message.to("shop").tag(tag));
  }

  private void park(String key, String reason) {
    parked.put(key, new Parked(key, "shop", key, "id", reason, Instant.ofEpochMilli(++time)));
  }

  private void park(int keys, String reason) {
    for (int i = 0; i < keys; i++) {
      park("key-" + time, reason);
    }
  }

  /** Runs a round, parks again what has no route yet, and returns how many keys were tried. */
  private int round(Set<String> solved) {
    unparked.clear();
    probes.retryUnroutableParkedKeys();
    unparked.stream()
        .filter(key -> !solved.contains(key.reason()))
        .forEach(key -> park(key.key(), key.reason()));
    return unparked.size();
  }

  @Test
  void oneKeyProbesForEachMissingRouteAndAllResumeOnceItExists() {
    park(2_500, "too large");
    park(2_500, noRoute("misspelled"));
    park(2_500, noRoute("late"));
    assertEquals(List.of(2, 2, 2), List.of(round(Set.of()), round(Set.of()), round(Set.of())));

    Set<String> bound = Set.of(noRoute("late"));
    assertEquals(List.of(2, 2_500, 1), List.of(round(bound), round(bound), round(bound)));
    assertEquals(5_000, parked.size());
  }

  @Test
  void moreMissingRoutesThanARoundProbesTakeTurns() {
    for (int tag = 0; tag < 250; tag++) {
      park(2, noRoute("wrong-" + tag));
    }
    park(10, noRoute("late"));
    for (int i = 0; i < 4; i++) {
      round(Set.of(noRoute("late")));
    }
    assertEquals(500, parked.size());
  }

  @Test
  void aKeyThatIsParkedAnewSinceItWasListedStaysParked() {
    park("held", noRoute("late"));
    afterListing = () -> park("held", "held by an operator");
    assertEquals(0, round(Set.of()));
  }

  @Test
  void aRoundEndsWhenItsRelayNoLongerProbes() {
    park(3, noRoute("late"));
    Set<String> bound = Set.of(noRoute("late"));
    assertEquals(1, round(bound));
    active = false;
    AtomicInteger listings = new AtomicInteger();
    afterListing = () -> assertTrue(listings.incrementAndGet() < 10, "it does not end");
    assertEquals(0, round(bound));
  }

  @Test
  void resumingStopsAtAKeyThatWasRefusedAgain() {
    park(3, noRoute("late"));
    assertEquals(1, round(Set.of(noRoute("late"))));
    afterListing = () -> park("refused", noRoute("late"));
    assertEquals(0, round(Set.of()));
  }
}
