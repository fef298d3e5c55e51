// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Undecodable;
import io.bowline.spring.Shop;
import io.bowline.spring.ValueCodecs;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** With the application's mapper: of Jackson 2 on Boot 3, and of Jackson 3 on Boot 4. */
final class ValueCodecsTest {
  record Booking(Date at, Map<Date, Integer> seats) {}

  record Seat(int number) {}

  @Test
  void aTimeInAWrongUnitIsUndecodable() {
    new Shop(false)
        .run(context -> checksUnits(context.getBean(ValueCodecs.class).of(Booking.class)));
  }

  /** As a thread of the common pool has, in an executable jar. */
  @Test
  void theFirstValueMayComeFromAThreadWithAnotherClassLoader() {
    new Shop(false)
        .run(context -> {
          Thread thread = Thread.currentThread();
          ClassLoader own = thread.getContextClassLoader();
          thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
          try {
            Codec<?> codec = context.getBean(ValueCodecs.class).of(Seat.class);
            assertEquals(new Seat(7), codec.decode(body("{'number':7}")));
          } finally {
            thread.setContextClassLoader(own);
          }
        });
  }

  private static void checksUnits(Codec<?> codec) {
    Date at = Date.from(Instant.parse("2026-03-04T10:00:00Z"));
    assertEquals(
        new Booking(at, Map.of(at, 1)),
        codec.decode(body("{'at':1772618400000,'seats':{'1772618400000':1}}")));
    for (String json :
        List.of("{'at':1772618400}", "{'at':'1772618400'}", "{'seats':{'1772618400':1}}")) {
      Undecodable refused = assertThrows(Undecodable.class, () -> codec.decode(body(json)), json);
      assertTrue(refused.toString().contains("milliseconds are expected"), refused::toString);
    }
  }

  private static Received body(String json) {
    byte[] body = json.replace('\'', '"').getBytes(UTF_8);
    return Received.of(new Origin("bookings", 0, "0", "id"), null, Map.of(), body);
  }
}
