// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class DemoOptionsTest {

  @Test
  void withoutAddressABrokerIsStarted() {
    DemoOptions options = parse("--orders", "7");

    assertEquals(new DemoOptions("kafka://started", 7, null), options);
  }

  @Test
  void aGivenAddressStartsNoBroker() {
    DemoOptions options =
        DemoOptions.parse(
            new String[] {"kafka://given:9092"},
            () -> {
              throw new AssertionError("a broker was started");
            });

    assertEquals(new DemoOptions("kafka://given:9092", DemoOptions.DEFAULT_ORDERS, null), options);
  }

  @Test
  void anInvalidNumberOfOrdersIsReported() {
    for (String wrong : new String[] {"0", "-1", "many", ""}) {
      var error = assertThrows(IllegalArgumentException.class, () -> parse("--orders", wrong));
      assertTrue(String.valueOf(error.getMessage()).contains("'" + wrong + "'"));
    }
    assertThrows(IllegalArgumentException.class, () -> parse("--orders"));
  }

  @Test
  void theDatabaseMayBeGiven() {
    String url = "jdbc:postgresql://host/beans?user=me";

    assertEquals(
        new DemoOptions("kafka://started", 7, url), parse("--database", url, "--orders", "7"));
    assertThrows(IllegalArgumentException.class, () -> parse("--database"));
    var error =
        assertThrows(IllegalArgumentException.class, () -> parse("--database", "me:secret@host"));
    assertTrue(!String.valueOf(error.getMessage()).contains("secret"));
  }

  @Test
  void anUnknownOptionIsReported() {
    var error = assertThrows(IllegalArgumentException.class, () -> parse("--order", "7"));

    assertTrue(String.valueOf(error.getMessage()).contains("'--order'"));
  }

  private static DemoOptions parse(String... args) {
    return DemoOptions.parse(args, () -> "kafka://started");
  }
}
