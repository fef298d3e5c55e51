// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Received;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The texts are golden: format 11 has stored them in messages and dead letters. */
final class RecordedFactsFormatTest {
  private static final String KEY = "00112233445566778899aabbccddeeff";
  private static final String AT = "2026-12-18T00:00:00Z";

  private static Received withHeaders(Map<String, String> headers) {
    return Received.of(new Received.Origin("orders", 0, "0", "native"), null, headers, new byte[0]);
  }

  private static Optional<AppendOrigin> originOf(String stamp) {
    return AppendOrigin.of(withHeaders(Map.of("bowline-stamp", stamp)));
  }

  @Test
  void aStampNamesTheAppendAndItsFirstSource() {
    assertEquals(Optional.empty(), originOf("1;i=a;s=shop;e=ff"));
    assertEquals(
        Optional.of(new AppendOrigin("shop", 1_797_552_000_000L)),
        originOf("1;i=a;s=shop;e=ff;a=1797552000000"));
    assertEquals(
        Optional.of(new AppendOrigin("my shop", 1_797_552_000_000L)),
        originOf("1;i=a;s=billing.replay;e=ff;a=1797552000000;b=my%20shop"));
  }

  @Test
  void aLetterNamesItsRecordAndItsDatabase() {
    Map.of(KEY + " " + AT, "", KEY + " " + AT + " north east", "north east")
        .forEach((header, database) -> {
          LetterRecordReference reference = new LetterRecordReference(KEY, database);
          Received letter =
              withHeaders(Map.of("bowline-dead-recorded", header, "bowline-dead-at", AT));
          assertEquals(Optional.of(reference), LetterRecordReference.of(letter));
          assertEquals(header, reference.toHeader(Instant.parse(AT)));
        });
  }
}
