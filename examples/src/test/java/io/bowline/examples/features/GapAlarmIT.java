// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("alone")
class GapAlarmIT {
  @Test
  void deletedMessagesAreReportedAsAGap() throws Exception {
    assertTrue(new GapAlarm(Servers.kafka().address()).run());
  }
}
