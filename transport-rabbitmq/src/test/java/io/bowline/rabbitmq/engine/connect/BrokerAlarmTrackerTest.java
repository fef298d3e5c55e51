// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.bowline.rabbitmq.RecordedEvents;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BrokerAlarmTrackerTest {
  private final RecordedEvents events = new RecordedEvents();
  private final BrokerAlarmTracker alarms = new BrokerAlarmTracker(events);

  @Test
  void eachAlarmIsReportedAndEndedByItsName() {
    alarms.onRaised("low on memory");
    assertEquals("low on memory", alarms.blockedReason());
    alarms.onRaised("low on memory & disk");
    alarms.onRaised("low on disk");
    alarms.clear();
    assertNull(alarms.blockedReason());
    assertEquals(
        List.of(
            "blocked memory alarm",
            "blocked memory alarm",
            "blocked disk alarm",
            "unblocked memory alarm",
            "blocked disk alarm",
            "unblocked disk alarm"),
        events.all());
  }

  @Test
  void anotherReasonIsAnAlarmToo() {
    alarms.onRaised("out of patience");
    alarms.clear();
    alarms.clear();
    assertEquals(List.of("blocked alarm", "unblocked alarm"), events.all());
  }
}
