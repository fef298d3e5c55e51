// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class MissingUnitWarningsTest {
  @Test
  void onlyAnImplausibleBareNumberIsNamed() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Shop(false)
          .property("bowline.outbox.keep-sent", "604800")
          .property("bowline.listener.retry.backoff", "${pause:5}")
          .property("bowline.listener.stuckAfter", "300")
          .property("bowline.listener.retry.attempts", "5")
          .property("bowline.listener.retry.max-backoff", "30000")
          .property("bowline.outbox.relay.backoff", "5ms")
          .run(_ -> {});
      assertThat(log.warnings(MissingUnitWarnings.class).lines().map(line -> line.split(" ", 2)[0]))
          .containsExactlyInAnyOrder(
              "bowline.outbox.keep-sent",
              "bowline.listener.retry.backoff",
              "bowline.listener.stuck-after");
    }
  }

  @Test
  void eachDurationOfTheReferenceIsCheckedAndNoOtherProperty() throws IOException {
    String page =
        Files.readString(
            Path.of(
                System.getProperty("bowline.root", ".."), "docs/reference/spring-properties.md"));
    assertThat(Pattern.compile("(?m)^\\| `(bowline\\S+)` \\| (\\S+)").matcher(page).results())
        .isNotEmpty()
        .allSatisfy(row ->
            assertEquals(
                row.group(2).equals("duration"),
                MissingUnitWarnings.leastPlausibleValueOf(row.group(1)).isPresent(),
                row.group()));
  }
}
