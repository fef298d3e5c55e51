// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LaneFetchBufferTest {
  private static final long MILLISECOND = 1_000_000;
  private final LaneFetchBuffer lane = new LaneFetchBuffer(0, new OffsetAndMetadata(0));

  @BeforeEach
  void fetchAMegabyte() {
    lane.add(List.of(new ConsumerRecord<>("t", 0, 0, null, new byte[1_000_000])));
  }

  private void takeForASecond(int bytesPerMillisecond) {
    for (int millis = 0; millis < 1_000; millis++) {
      lane.drainRate.recordHandedOut(bytesPerMillisecond, millis * MILLISECOND);
    }
  }

  @Test
  void aLaneWhoseRecordsOutlastAFetchIsNotQuick() {
    takeForASecond(2_000);
    assertFalse(lane.isDrainingQuickly(1_000 * MILLISECOND));
  }

  @Test
  void aLaneThatWouldRunDryIsQuickUntilItStalls() {
    takeForASecond(100_000);
    assertTrue(lane.isDrainingQuickly(1_000 * MILLISECOND));
    assertFalse(lane.isDrainingQuickly(1_100 * MILLISECOND));
  }
}
