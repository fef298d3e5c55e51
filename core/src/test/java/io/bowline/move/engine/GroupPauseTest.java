// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The stored form of a pause, as in {@code docs/internals/wire-format.md}. */
final class GroupPauseTest {
  private static final String STORED =
      "1;group=billing;by=anna;since=2027-01-09T18%3A30%3A00Z;reason=release+41;confirmed=orders";

  @Test
  void aPauseKeepsItsStoredFormAndUnknownFieldsAreIgnored() {
    Instant since = Instant.parse("2027-01-09T18:30:00Z");
    GroupPause pause = new GroupPause("billing", "anna", since, "release 41", Set.of("orders"));

    assertEquals(STORED, new String(TopicBrokerPlacementCodec.write(pause), UTF_8));
    assertEquals(pause, TopicBrokerPlacementCodec.readPause((STORED + ";later=1").getBytes(UTF_8)));
  }
}
