// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.handlers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.TypeRoutes;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.message.Received;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TypeRoutesTest {
  private final TypeRoutes<String> routes =
      TypeRoutes.<String>empty().on("placed", "bill").on("cancelled", "refund");

  private static Received with(Map<String, String> headers) {
    return Received.of(new Received.Origin("orders", 0, "7", "id"), "k", headers, new byte[0]);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bowline-type",
        "__TypeId__",
        "ce_type",
        "ce-type",
        "cloudEvents_type",
        "cloudEvents:type"
      })
  void theTypeIsReadFromOurHeaderSpringsOrThatOfCloudEvents(String header) {
    assertEquals("refund", routes.of(with(Map.of(header, "cancelled"))));
  }

  @Test
  void ourHeaderComesFirst() {
    Message sent = Message.to("orders").header("__TypeId__", "cancelled").type("placed");
    assertEquals("bill", routes.of(with(sent.headers())));
  }

  @Test
  void anUnknownOrMissingTypeIsUnprocessableUnlessThereIsAHandlerForOthers() {
    Received unknown = with(Map.of("__TypeId__", "java.lang.ProcessBuilder\n"));
    String said = assertThrows(Unprocessable.class, () -> routes.of(unknown)).toString();
    assertTrue(
        said.contains(
            "'java.lang.ProcessBuilder\\x0a', and there are handlers only for [cancelled,"
                + " placed]"),
        said);
    assertThrows(Unprocessable.class, () -> routes.of(with(Map.of())));
    assertEquals("skip", routes.otherwise("skip").of(unknown));
    assertEquals("skip", routes.otherwise("skip").of(with(Map.of())));
  }

  @Test
  void aTypeHasOneHandler() {
    assertThrows(IllegalArgumentException.class, () -> routes.on("placed", "again"));
  }
}
