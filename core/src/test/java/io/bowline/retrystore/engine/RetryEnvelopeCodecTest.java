// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore.engine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.message.RawMessage;
import io.bowline.message.RawMessage.Header;
import io.bowline.transport.Delivery;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RetryEnvelopeCodecTest {
  private static final String FORMAT_1 =
      "01010000000174000000030100000001390100000005742f332f39010000000231370100000002c3"
          + "bc000000010100000001680100000001760200000001ff0000000401000000016802000000010001"
          + "000000016801000000017601000000016e0001000000016303000000010500000000010100000003"
          + "746167010000000178";

  private static final class Foreign implements Delivery {
    @Override
    public String topic() {
      return "t";
    }

    @Override
    public int lane() {
      return 3;
    }

    @Override
    public String key() {
      return "ü";
    }

    @Override
    public Map<String, String> headers() {
      return Map.of("h", "v");
    }

    @Override
    public byte[] body() {
      return new byte[0];
    }

    @Override
    public int attempt() {
      return 2;
    }

    @Override
    public String position() {
      return "9";
    }

    @Override
    public String nativeId() {
      return "t/3/9";
    }

    @Override
    public OptionalLong logTimestamp() {
      return OptionalLong.of(17);
    }

    @Override
    public RawMessage raw() {
      return new RawMessage(
          Optional.of(new byte[] {-1}),
          List.of(
              new Header("h", Optional.of(new byte[] {0})),
              new Header("h", Optional.of("v")),
              new Header("n", Optional.empty()),
              new Header("c", Optional.of((byte) 5))),
          false,
          Map.of("tag", "x"));
    }
  }

  private static byte[] written() {
    return RetryEnvelopeCodec.encode(new Foreign(), value -> new byte[] {(byte) value});
  }

  private static Delivery read(byte[] envelope) {
    return RetryEnvelopeCodec.decode(envelope, new byte[0], bytes -> bytes[0]);
  }

  @Test
  void theFormatDoesNotChange() {
    assertEquals(FORMAT_1, HexFormat.of().formatHex(written()));
  }

  @Test
  void aMessageOfAnotherClientKeepsItsIdAndEverythingThatIsNotText() {
    Delivery restored = read(HexFormat.of().parseHex(FORMAT_1));
    assertEquals(new Foreign().asReceived().id(), restored.asReceived().id());
    assertEquals(new Foreign().asReceived().origin(), restored.asReceived().origin());
    RawMessage raw = restored.raw();
    assertArrayEquals(new byte[] {-1}, raw.key().orElseThrow());
    assertArrayEquals(new byte[] {0}, (byte[]) raw.headers().getFirst().value().orElseThrow());
    assertEquals(new Foreign().raw().headers().subList(1, 4), raw.headers().subList(1, 4));
    assertFalse(raw.hasBody());
    assertEquals(Map.of("tag", "x"), raw.properties());
  }

  @Test
  void aTruncatedEnvelopeIsRefused() {
    byte[] whole = written();
    for (int length = 0; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThrows(IllegalArgumentException.class, () -> read(cut));
    }
  }

  @Test
  void theDatabaseFollowsAllThatEarlierReleasesRead() {
    byte[] envelope = RetryEnvelopeCodec.withDatabase(written(), "north");
    assertEquals(FORMAT_1 + "01000000056e6f727468", HexFormat.of().formatHex(envelope));
    assertEquals("north", RetryEnvelopeCodec.databaseOf(envelope));
    assertEquals(read(written()).asReceived().id(), read(envelope).asReceived().id());
    assertEquals("", RetryEnvelopeCodec.databaseOf(written()));
    assertArrayEquals(written(), RetryEnvelopeCodec.withDatabase(written(), ""));
  }

  /** Commit b810a8ab wrote this envelope. */
  @Test
  void aReleasedEnvelopeKeepsTheSendersSpellingAndBothIds() {
    String stored =
        "01010000000a6f72646572732d2d65750000000001000000013001000000024e3100010000000461"
            + "6e6e6100000001010000000d626f776c696e652d7374616d70010000001d313b693d6d3b733d7368"
            + "6f703b653d313b643d343032303532383038310200000004616e6e6100000001010000000d626f77"
            + "6c696e652d7374616d70010000001d313b693d6d3b733d73686f703b653d313b643d343032303532"
            + "383038310100000001010000000773656e742d746f01000000096f72646572732e6575";
    Delivery restored =
        RetryEnvelopeCodec.decode(
            HexFormat.of().parseHex(stored), new byte[] {'1'}, bytes -> bytes);

    assertEquals(Map.of("sent-to", "orders.eu"), restored.raw().properties());
    assertEquals("m", restored.asReceived().id());
    assertEquals(Optional.of("m~0.f5cc1eae070aaf46"), restored.asReceived().formerId());
  }
}
