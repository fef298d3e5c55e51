// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RetainedMessageProbeTest {
  /** Otherwise an inbox would go on purging by a retention that has been raised since. */
  @Test
  void theBrokerIsAskedAgainAfterAnHour() {
    ManualMachine machine = new ManualMachine();
    RetainedMessageProbe probe =
        new RetainedMessageProbe(
            new ScriptedTransport().connected().machine(machine),
            "orders",
            "billing",
            Duration.ZERO);
    assertTrue(probe.findPurgeAge(Duration.ofDays(7)).isPresent());

    machine.advance(Duration.ofMinutes(59));
    assertTrue(probe.isPurgeAgeKnown());
    machine.advance(Duration.ofMinutes(2));
    assertFalse(probe.isPurgeAgeKnown());
  }
}
