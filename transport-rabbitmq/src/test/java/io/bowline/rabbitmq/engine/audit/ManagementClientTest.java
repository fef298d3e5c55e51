// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitTlsContexts;
import io.bowline.testkit.Patience;
import io.bowline.transport.TransportException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;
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

  @ParameterizedTest
  @CsvSource({
    "amqps, http://mq:15672, true",
    "amqps, HTTP://127.0.0.1.mq/rabbit, true",
    "amqps, http://mq/@localhost, true",
    "amqps, http://viewer:other@mq:15672, false",
    "amqps, https://mq:15671, false",
    "amqps, http://localhost:15672, false",
    "amqps, http://127.0.0.2, false",
    "amqps, http://[::1]:15672/, false",
    "amqp, http://mq:15672, false"
  })
  void thePasswordOfAnEncryptedAddressIsNotSentInTheClear(
      String scheme, String management, boolean isRefused) {
    Executable read = () -> settingsOf(scheme, management); // connects to nothing
    if (isRefused) {
      String refusal = assertThrows(TransportException.class, read).toString();
      assertTrue(refusal.contains("unencrypted") && !refusal.contains("s3cret"), refusal);
    } else {
      assertDoesNotThrow(read);
    }
  }

  @ParameterizedTest
  @CsvSource({"'', shop:s3cret", "viewer:a%40b+c@, viewer:a@b+c"})
  void theLoginInTheManagementAddressReplacesThatOfTheBroker(String userInfo, String expected)
      throws Exception {
    HttpServer api =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    api.createContext(
        "/api/whoami",
        exchange -> {
          try (exchange) {
            String basic = exchange.getRequestHeaders().getFirst("authorization").substring(6);
            String login = new String(Base64.getDecoder().decode(basic), UTF_8);
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(("{\"login\":\"" + login + "\"}").getBytes(UTF_8));
          }
        });
    api.start();
    try {
      String address = "http://" + userInfo + "127.0.0.1:" + api.getAddress().getPort();
      RabbitSettings settings = settingsOf("amqps", address);
      ManagementClient client =
          new ManagementClient(address, settings, RabbitTlsContexts.forManagement(settings));
      assertEquals(expected, client.fetch("whoami").get("login").text());
    } finally {
      api.stop(0);
    }
  }

  private static RabbitSettings settingsOf(String scheme, String management) {
    return RabbitSettings.of(
        Patience.config(scheme + "://shop:s3cret@127.0.0.1")
            .properties(Map.of("management", management)));
  }
}
