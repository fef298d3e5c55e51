// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import static com.rabbitmq.client.impl.LongStringHelper.asLongString;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class AmqpHeaderValueCodecTest {
  private static final byte[] BINARY = {0, (byte) 0xff, 7};

  /** The table {@code {n: [7, "a"]}}, as retry stores have it. */
  private static final byte[] STORED =
      HexFormat.of()
          .parseHex(
              "003c00000000000000000000200000000018004600000012016e410000000b4900000007530000000161");

  private static Object restored(Object value) {
    return AmqpHeaderValueCodec.decode(AmqpHeaderValueCodec.encode(value));
  }

  @Test
  void eachTypeThatTheClientDeliversKeepsItsTypeAndValue() {
    List<Object> values =
        List.of(
            asLongString(""),
            asLongString("käse 你好"),
            asLongString(BINARY),
            true,
            Byte.MIN_VALUE,
            Short.MIN_VALUE,
            Integer.MIN_VALUE,
            Long.MIN_VALUE,
            -0.0f,
            Double.NaN,
            new BigDecimal("-21474836.48"),
            new BigDecimal("1.50"),
            Date.from(Instant.parse("2106-02-07T06:28:16Z")),
            List.of(),
            Map.of(),
            Arrays.asList(1, null, List.of(2L)));
    values.forEach(value -> assertEquals(value, restored(value)));
    Object nested = Map.of("größe", List.of(Map.of("", values)));
    assertEquals(nested, restored(nested));
  }

  @Test
  void bytesInsideAnArrayStayBytes() {
    assertArrayEquals(BINARY, (byte[]) ((List<?>) restored(List.of(BINARY))).getFirst());
  }

  @Test
  void theStoredFormatDoesNotChange() {
    Object table = Map.of("n", List.of(7, asLongString("a")));
    assertEquals(table, AmqpHeaderValueCodec.decode(STORED));
    assertArrayEquals(STORED, AmqpHeaderValueCodec.encode(table));
  }

  @Test
  void damagedBytesAreRefused() {
    for (byte[] damaged : List.of(new byte[0], new byte[14], Arrays.copyOf(STORED, 16))) {
      assertThrows(IllegalArgumentException.class, () -> AmqpHeaderValueCodec.decode(damaged));
    }
  }
}
