// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.ActiveProfiles;

/** The timers of observations in a service with Actuator and without a tracer. */
@SpringBootTest(
    properties = {
      "bowline.address=memory://timers",
      "management.observations.key-values.region=north",
      "management.observations.enable.bowline.relay=false"
    })
@ActiveProfiles("demo")
final class ActuatorTimersTest {
  @Autowired private MeterRegistry meters;
  @Autowired private ObservationRegistry observations;

  private long count(String name) {
    return meters.find(name).tags("region", "north", "error", "none").timers().stream()
        .mapToLong(Timer::count)
        .sum();
  }

  @Test
  void theyNeedNoObservationsAndFollowTheProperties() {
    assertNotNull(Telemetry.NONE.observations(observations).timers());
    for (String name : List.of("bowline.append", "bowline.send", "bowline.process")) {
      Patience.until(name + " has timed the demo", () -> count(name) == 5, () -> count(name));
    }
    assertEquals(List.of(), List.copyOf(meters.find("bowline.relay").meters()));
  }
}
