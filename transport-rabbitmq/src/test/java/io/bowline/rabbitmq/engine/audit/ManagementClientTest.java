// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitTlsContexts;
import io.bowline.testkit.Patience;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ManagementClientTest {
  @ParameterizedTest
  @CsvSource({
    "http://shop_rabbit:15672, true",
    "https://me:s3cret@shop_rabbit/rabbit, true",
    "rabbit:15672/my_api, false",
    "http://me:s3cret_@rabbit:port, false"
  })
  void anUnderscoreIsBlamedOnlyInTheHost(String address, boolean isBlamed) {
    RabbitSettings settings = RabbitSettings.of(Patience.config("rabbitmq://127.0.0.1"));
    RabbitTlsContexts tls = RabbitTlsContexts.forManagement(settings);
    String refusal =
        assertThrows(
                IllegalArgumentException.class, () -> new ManagementClient(address, settings, tls))
            .toString();
    assertEquals(isBlamed, refusal.contains("underscore"), refusal);
    assertFalse(refusal.contains("s3cret"), refusal);
  }
}
