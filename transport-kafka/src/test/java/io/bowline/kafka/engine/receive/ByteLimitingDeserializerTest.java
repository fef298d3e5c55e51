// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;

class ByteLimitingDeserializerTest {
  private final ByteLimitingDeserializer values = new ByteLimitingDeserializer();

  /** The offsets that are kept of values with these sizes; -1 stands for a record without one. */
  private List<Long> kept(int... sizes) {
    values.reset(10);
    List<ConsumerRecord<byte[], byte[]>> polled = new ArrayList<>();
    for (int size : sizes) {
      // The client calls no deserializer for an absent value.
      byte[] value = size < 0 ? null : values.deserialize("orders", new byte[size]);
      polled.add(
          new ConsumerRecord<>(
              "orders",
              0,
              polled.size(),
              0,
              TimestampType.CREATE_TIME,
              -1,
              size,
              null,
              value == null ? null : value.clone(),
              new RecordHeaders(),
              Optional.empty()));
    }
    return values.recordsBeforeFirstOmitted(polled).stream().map(ConsumerRecord::offset).toList();
  }

  @Test
  void eachPollKeepsTheRecordsUpToTheOneThatReachesTheLimit() {
    assertEquals(List.of(0L, 1L, 2L), kept(6, 0, 6, 1));
    assertEquals(List.of(0L), kept(100, 1));
  }

  @Test
  void aRecordWithoutAValueDoesNotPassThoseThatWereLeftOut() {
    assertEquals(List.of(0L), kept(10, 5, -1));
  }
}
