// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class PostgresStatementCounterTest {
  @Test
  void executionsAndSimpleQueriesAreCountedWhereverAPacketEnds() {
    byte[] body = "EQ".getBytes(US_ASCII);
    ByteBuffer stream = ByteBuffer.allocate(100).putInt(Integer.BYTES + body.length).put(body);
    for (byte type : "QPBEBES".getBytes(US_ASCII)) {
      stream.put(type).putInt(Integer.BYTES + body.length).put(body);
    }
    for (int end = 0; end <= stream.position(); end++) {
      AtomicLong statements = new AtomicLong();
      PostgresStatementCounter counter = new PostgresStatementCounter(statements);
      counter.countIn(Arrays.copyOfRange(stream.array(), 0, end));
      counter.countIn(Arrays.copyOfRange(stream.array(), end, stream.position()));
      assertEquals(3, statements.get(), "with a packet that ends at " + end);
    }
  }
}
