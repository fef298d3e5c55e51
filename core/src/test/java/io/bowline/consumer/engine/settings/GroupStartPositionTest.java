// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.transport.GroupStarting;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GroupStartPositionTest {
  private static final Instant NOW = Instant.parse("2026-11-22T00:00:00Z");

  private final List<Optional<Instant>> started = new ArrayList<>();

  private void start(Instant time) {
    GroupStarting starting = (_, at) -> started.add(at);
    Transport transport =
        (Transport)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Transport.class},
                (_, _, _) -> Optional.of(starting));
    new GroupStartPosition(Optional.of(time))
        .storeInitialPositions(transport, new SubscriptionSpec("orders", "billing", 1), null, NOW);
  }

  @Test
  void aGroupStartsAtItsTimeAndNoEarlierThanTheEpoch() {
    start(NOW);
    start(Instant.MIN);

    assertEquals(List.of(Optional.of(NOW), Optional.of(Instant.EPOCH)), started);
  }

  @Test
  void aTimeInTheFutureIsRefusedAndSkipsNothing() {
    assertThrows(IllegalStateException.class, () -> start(NOW.plusSeconds(3_600)));

    assertEquals(List.of(), started);
  }
}
