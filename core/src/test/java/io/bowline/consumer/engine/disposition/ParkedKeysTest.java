// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.junit.jupiter.api.Test;

class ParkedKeysTest {
  private final ParkedKeys parked = new ParkedKeys(2);

  @Test
  void aKeyIsParkedForItsFirstMessageUntilItIsUnparked() {
    assertNull(parked.causingMessageId("a"));
    assertTrue(parked.tryPark("a", "1"));
    assertTrue(parked.tryPark("a", "2"));
    assertEquals("1", parked.causingMessageId("a"));
    assertEquals(Set.of("a"), parked.keys());
    assertTrue(parked.unpark("a"));
    assertFalse(parked.unpark("a"));
    assertNull(parked.causingMessageId("a"));
  }

  @Test
  void noMoreKeysThanTheBoundAreParked() {
    assertTrue(parked.tryPark("a", "1"));
    assertTrue(parked.tryPark("b", "1"));
    assertFalse(parked.tryPark("c", "1"));
    assertNull(parked.causingMessageId("c"));
    assertTrue(parked.tryPark("a", "2"), "it is parked already");
    assertTrue(parked.unpark("b"));
    assertTrue(parked.tryPark("c", "1"));
  }
}
