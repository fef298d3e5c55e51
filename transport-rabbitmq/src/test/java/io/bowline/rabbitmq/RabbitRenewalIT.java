// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Disclosure;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.testkit.servers.Servers;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Credentials;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passwords, tokens and certificates that change while a service runs. */
final class RabbitRenewalIT {
  private static final String SIGNING_KEY = "a-key-that-signs-the-tokens-of-this-test";
  private static final Duration TOKEN_LIFE = Duration.ofSeconds(20);
  private static final TopicSpec ORDERS = new TopicSpec("orders", 1, List.of("g"));

  @Test
  void newConnectionsAndTheManagementApiUseThePresentPassword() {
    try (RabbitEnvironment env = new RabbitEnvironment();
        FaultProxy link = linkTo(env.server().address())) {
      env.ensure(1);
      String user = env.topic();
      env.management().addMonitoringUser(user, "first");
      AtomicReference<Credentials> login = new AtomicReference<>(Credentials.of(user, "first"));
      TransportConfig config =
          Patience.config("rabbitmq://127.0.0.1:" + link.port())
              .properties(env.config().properties());
      try (Transport transport = Transports.open(config.credentials(login::get))) {
        awaitWorking(transport, env.topic());

        env.management().addMonitoringUser(user, "second");
        login.set(Credentials.of(user, "second"));
        link.cutAll();

        awaitWorking(transport, env.topic());
        assertTrue(transport.admin().topics().contains(env.topic()));
      }
    }
  }

  @Test
  void aSecurityTokenIsRefusedAndNotShown() {
    String host = BrokerAddress.parse(Servers.rabbitmq().address()).hosts(5672).getFirst();
    TransportConfig config =
        Patience.config("rabbitmq://" + host)
            .credentials(() -> Credentials.of("guest", "guest").token("hunter-2"));

    TransportException refused =
        assertThrows(TransportException.class, () -> Transports.open(config));

    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(refused.toString().contains("as the password"), refused::toString);
    assertFalse(Disclosure.of(refused).contains("hunter-2"));
  }

  @Test
  @Tag("long")
  void openConnectionsOutliveTheirFirstToken() {
    String oauth =
        "[{rabbitmq_auth_backend_oauth2, [{resource_server_id, <<\"rabbitmq\">>}, {key_config, [{signing_keys, #{<<\"k\">> => {map, #{<<\"kty\">> => <<\"oct\">>, <<\"k\">> => <<\"%s\">>}}}}]}]}]"
            .formatted(encoded(SIGNING_KEY.getBytes(UTF_8)));
    LocalRabbitSetup setup =
        LocalRabbitSetup.plain()
            .plugin("rabbitmq_auth_backend_oauth2")
            .setting("auth_backends.1 = internal")
            .setting("auth_backends.2 = rabbit_auth_backend_oauth2");
    try (LocalRabbit server = LocalRabbit.startNewest(setup);
        FaultProxy link = linkTo(server.address())) {
      server.control("eval", "application:set_env(" + oauth + ").");
      TransportConfig config =
          Patience.config("rabbitmq://127.0.0.1:" + link.port())
              .credentials(RabbitRenewalIT::token);
      try (Transport transport = Transports.open(config)) {
        transport.admin().ensure(ORDERS);
        awaitWorking(transport, "orders");

        assertFalse(Patience.holdsWithin(TOKEN_LIFE.multipliedBy(2), () -> link.connections() > 2));

        transport.admin().ensure(ORDERS.groups("later"));
        awaitWorking(transport, "orders");
        assertEquals(2, link.connections());
      }
    }
  }

  @Test
  @Tag("long")
  void eachNewConnectionReadsTheTrustStoreAndSurvivesAnUnreadableOne(@TempDir Path folder)
      throws IOException {
    TestCertificates files = TestCertificates.get();
    Path mounted = Files.copy(files.trustStore(), folder.resolve("trust.p12"));
    try (LocalRabbit server =
            LocalRabbit.startNewest(LocalRabbitSetup.plain().tls(files.server()));
        FaultProxy link = linkTo(server.tlsAddress());
        CapturedLog log = CapturedLog.begin();
        Transport transport =
            Transports.open(
                Patience.config("amqps://127.0.0.1:" + link.port())
                    .properties(
                        Map.of(
                            "ssl.trust.store",
                            mounted.toString(),
                            "ssl.trust.store.password",
                            files.password())))) {
      transport.admin().ensure(ORDERS);

      Files.writeString(mounted, "half written");
      link.cutAll();
      awaitWorking(transport, "orders");
      assertFalse(log.with("certificates that were read earlier").isEmpty());

      Files.write(mounted, Files.readAllBytes(files.otherTrustStore()));
      link.cutAll();
      Patience.until(
          "the broker is no longer trusted", () -> !log.with("SSLHandshakeException").isEmpty());

      Files.write(mounted, Files.readAllBytes(files.trustStore()));
      awaitWorking(transport, "orders");
    }
  }

  @Test
  @Tag("long")
  void theManagementApiIsTrustedByThePresentTrustStore(@TempDir Path folder) throws IOException {
    TestCertificates files = TestCertificates.get();
    Path mounted = Files.copy(files.trustStore(), folder.resolve("trust.p12"));
    try (LocalRabbit server =
        LocalRabbit.startNewest(LocalRabbitSetup.plain().tls(files.server()))) {
      int port = FreePorts.take(1).getFirst();
      // Gives the API a second listener, with the certificate of AMQP's.
      server.control(
          "eval",
          """
          {ok, Tls} = application:get_env(rabbit, ssl_options),
          application:set_env(rabbitmq_management, ssl_config, [{ip, "127.0.0.1"}, {port, %d} | Tls]),
          rabbit_mgmt_app:reset_dispatcher([]).
          """
              .formatted(port));
      Map<String, String> properties =
          Map.of(
              "ssl.trust.store",
              mounted.toString(),
              "ssl.trust.store.password",
              files.password(),
              "management",
              "https://127.0.0.1:" + port);
      try (Transport transport =
          Transports.open(Patience.config(server.tlsAddress()).properties(properties))) {
        assertEquals(List.of(), transport.admin().topics());

        Files.write(mounted, Files.readAllBytes(files.otherTrustStore()));

        assertThrows(TransportException.class, () -> transport.admin().topics());
      }
    }
  }

  private static FaultProxy linkTo(String address) {
    URI uri = URI.create(address);
    return FaultProxy.to(uri.getHost(), uri.getPort());
  }

  /** Waits until both connections are open. */
  private static void awaitWorking(Transport transport, String topic) {
    Outgoing message = new Outgoing("id", topic, 0, null, Map.of(), new byte[1]);
    Patience.until(
        "a send is confirmed", () -> RabbitEnvironment.isConfirmed(transport.send(message)));
    assertEquals(1, transport.lanes(topic));
  }

  private static Credentials token() {
    Instant expiry = Instant.now().plus(TOKEN_LIFE);
    String claims =
        """
        {"sub": "shop", "aud": ["rabbitmq"], "exp": %d,
         "scope": ["rabbitmq.configure:*/*", "rabbitmq.write:*/*", "rabbitmq.read:*/*"]}
        """
            .formatted(expiry.getEpochSecond());
    String signed =
        encoded("{\"alg\": \"HS256\", \"kid\": \"k\"}".getBytes(UTF_8))
            + "."
            + encoded(claims.getBytes(UTF_8));
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(SIGNING_KEY.getBytes(UTF_8), mac.getAlgorithm()));
      return Credentials.of("shop", signed + "." + encoded(mac.doFinal(signed.getBytes(UTF_8))))
          .expiry(expiry);
    } catch (GeneralSecurityException e) {
      throw new AssertionError("Signing a token", e);
    }
  }

  private static String encoded(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
