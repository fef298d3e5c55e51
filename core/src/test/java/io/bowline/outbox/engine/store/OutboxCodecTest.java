// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.message.Message;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class OutboxCodecTest {
  private final byte[] row =
      OutboxCodec.encode(Message.to("beans").id("m1").key("anna").text("100"));

  @Test
  void everyFlippedBitIsRefused() {
    for (int bit = 0; bit < 8 * row.length; bit++) {
      byte[] damaged = row.clone();
      damaged[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThrows(RuntimeException.class, () -> OutboxCodec.decode(damaged), "bit " + bit);
    }
  }

  @Test
  void olderRowsEndAfterTheBodyOrBeforeTheChecksum() {
    for (int lacking : new int[] {0, 4, 9}) {
      assertEquals(
          "100",
          new String(OutboxCodec.decode(Arrays.copyOf(row, row.length - lacking)).body(), UTF_8));
    }
  }
}
