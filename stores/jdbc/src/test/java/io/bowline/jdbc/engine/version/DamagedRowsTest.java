// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import static io.bowline.testkit.engine.InputFuzzer.tryParse;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.testkit.engine.InputFuzzer;
import io.bowline.testkit.engine.Seed;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The parsers of rows and addresses refuse an input as they declare, or return what can be saved.
 */
@ExtendWith(Seed.class)
class DamagedRowsTest {
  private final InputFuzzer mutations = new InputFuzzer(Seed.value(), 5_000);

  @Test
  void anAcceptedOutboxRowIsWrittenAndReadUnchanged() {
    Message valid =
        Message.to("orders")
            .id("1")
            .binaryKey(new byte[] {-1})
            .header("a", "b")
            .appendHeader("c", new byte[] {-2})
            .text("body");
    mutations.checkByteVariants(
        OutboxCodec.encode(valid),
        bytes ->
            tryParse(
                    () -> OutboxCodec.decode(bytes),
                    IllegalArgumentException.class,
                    IllegalStateException.class)
                .ifPresent(read -> {
                  Message again = OutboxCodec.decode(OutboxCodec.encode(read));
                  assertEquals(
                      List.of(read.topic(), read.id(), read.key(), read.headers()),
                      List.of(again.topic(), again.id(), again.key(), again.headers()));
                  assertArrayEquals(read.body(), again.body());
                }));
  }

  @Test
  void acceptedRangesOfAVersionGuardAreWrittenAndReadUnchanged() {
    mutations.checkTextVariants(
        "3-5,8-8,20-409",
        text ->
            tryParse(() -> NumberRanges.parse(text), IllegalArgumentException.class)
                .map(read -> read.withRange(6, 7).without(21))
                .ifPresent(ranges -> assertEquals(ranges, NumberRanges.parse(ranges.format()))));
  }

  @Test
  void aDamagedAddressIsShownWithoutItsPassword() {
    mutations.checkTextVariants(
        "//a.example:3306/shop",
        text ->
            assertFalse(
                JdbcUrlRedactor.redactUrl("jdbc:mariadb:" + text + "?user=a&password=secret")
                    .contains("secret")));
  }
}
