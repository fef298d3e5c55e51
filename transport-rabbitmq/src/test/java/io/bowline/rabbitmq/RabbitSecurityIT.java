// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Disclosure;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** TLS, passwords and certificates, against brokers that require them. */
@Tag("long")
final class RabbitSecurityIT {
  private static final TestCertificates CERTIFICATES = TestCertificates.get();
  private static final String SECRET = "hunter-2-is-secret";
  private static final String USER = "somebody";

  /** Longer than a test may last, so that no refusal seen here came from its end. */
  private static final Duration CONNECT = Duration.ofHours(3);

  @AutoClose private static LocalRabbit server;
  private static RabbitManagement management;

  private CapturedLog log;

  @BeforeAll
  static void startServer() {
    server = LocalRabbit.startNewest(LocalRabbitSetup.plain().tls(CERTIFICATES.server()));
    management = new RabbitManagement(server.management().toString());
    management.addUser(USER, SECRET, ".*");
  }

  @BeforeEach
  void listen() {
    log = CapturedLog.begin();
  }

  @AfterEach
  void noSecretWasLogged() {
    log.close();
    assertEquals(List.of(), log.with(SECRET), "a password in the log");
    assertEquals(List.of(), log.with(CERTIFICATES.password()), "a store's password in the log");
  }

  @Test
  void aPasswordOverTlsSends() {
    sends(address(USER, SECRET), Map.of());
    sends(address(USER, SECRET), store("trust", CERTIFICATES.trustStore().toString(), "PKCS12"));
  }

  @Test
  void aNameOfTheCertificateIsAccepted() {
    sends(address(USER, SECRET).replace("127.0.0.1", "localhost"), Map.of());
  }

  @Test
  void aCertificateStandsForUserAndPassword() {
    try (LocalRabbit strict =
        LocalRabbit.startNewest(
            LocalRabbitSetup.plain().tls(CERTIFICATES.server()).clientCertificates())) {
      RabbitManagement users = new RabbitManagement(strict.management().toString());
      users.addUser(TestCertificates.CLIENT_NAME, "unused-password", ".*");
      Map<String, String> own = store("key", CERTIFICATES.client().keyStore().toString(), "PKCS12");
      own.put("sasl.mechanism", "EXTERNAL");
      sends(strict.tlsAddress(), own);
      TransportException without = refused(strict.tlsAddress(), Map.of());
      assertTrue(reported(without).contains("alert"), reported(without));
    }
  }

  @Test
  void anExpiredCertificateIsRefusedAtOnce() {
    try (LocalRabbit expired =
        LocalRabbit.startNewest(LocalRabbitSetup.plain().tls(CERTIFICATES.expired()))) {
      TransportException refused = refused(expired.tlsAddress(), Map.of());
      assertTrue(reported(refused).contains("CertificateExpired"), reported(refused));
    }
  }

  @Test
  void anUntrustedCertificateIsRefusedAtOnce() {
    Map<String, String> others =
        store("trust", CERTIFICATES.otherTrustStore().toString(), "PKCS12");
    TransportException refused = refused(address(USER, SECRET), others);
    assertTrue(reported(refused).contains("SSLHandshakeException"), reported(refused));
  }

  @Test
  void aCertificateForAnotherHostIsRefusedAtOnceUnlessVerificationIsOff() {
    String elsewhere = address(USER, SECRET).replace("127.0.0.1", "127.0.0.2");
    TransportException refused = refused(elsewhere, Map.of());
    assertTrue(reported(refused).contains("127.0.0.2"), reported(refused));
    sends(elsewhere, Map.of("ssl.verify.hostname", "false"));
  }

  @Test
  void aWrongPasswordIsRefusedAtOnceAndNotShown() {
    TransportException refused = refused(address(USER, SECRET + "-wrong"), Map.of());
    assertTrue(reported(refused).contains("ACCESS_REFUSED"), reported(refused));
  }

  @Test
  void aPortWithoutTlsIsRefusedAtOnce() {
    String plainPort =
        BrokerAddress.parse(server.address()).hosts(5672).getFirst().replaceAll(".*:", "");
    TransportException refused = refused("amqps://127.0.0.1:" + plainPort, Map.of());
    assertTrue(reported(refused).contains("use rabbitmq://"), reported(refused));
  }

  @Test
  void aPortOfTlsWithoutTlsIsRefusedAtOnce() {
    String address = server.tlsAddress().replace("amqps:", "rabbitmq:");
    TransportConfig config =
        TransportConfig.of(BrokerAddress.parse(address)).connectTimeout(CONNECT);
    TransportException refused = refusedAtOnce(config);
    assertTrue(reported(refused).contains("use amqps://"), reported(refused));
  }

  @Test
  void credentialsRevokedUnderWayEndSendsProvenAndAreReportedOnce() {
    String host = BrokerAddress.parse(server.address()).hosts(5672).getFirst();
    management.addUser("leaver", SECRET, ".*");
    String address = "rabbitmq://leaver:" + SECRET + "@" + host + "?connection.name=leaver";
    TransportConfig config = Patience.config(address).confirmTimeout(Duration.ofSeconds(3));
    try (Transport transport = Transports.open(config)) {
      transport.admin().ensure(new TopicSpec("revoked", 1, List.of("g")));
      Patience.until(
          "a send is confirmed",
          () -> RabbitEnvironment.isConfirmed(transport.send(message("revoked", "before"))));
      long revoked = System.nanoTime();
      management.addUser("leaver", "another-password", ".*");
      Patience.until(
          "the cut is noticed", () -> management.closeConnections("leaver publishing") > 0);
      Patience.until(
          "the refused connection is logged", () -> !log.with("WARN Cannot connect").isEmpty());
      TransportException failure =
          RabbitEnvironment.failureOf(() -> transport.send(message("revoked", "while")));
      assertEquals(Verdict.NOT_STORED, failure.verdict(), reported(failure));
      assertTrue(reported(failure).contains("ACCESS_REFUSED"), reported(failure));
      long minutes = Duration.ofNanos(System.nanoTime() - revoked).toMinutes();
      int warnings = log.with("WARN Cannot connect").size();
      assertTrue(warnings <= 1 + minutes, () -> warnings + " warnings in minute " + minutes);
      management.addUser("leaver", SECRET, ".*");
      Patience.until(
          "a send is confirmed again",
          () -> RabbitEnvironment.isConfirmed(transport.send(message("revoked", "after"))));
    }
  }

  private static void sends(String address, Map<String, String> properties) {
    try (Transport transport = Transports.open(config(address, properties))) {
      transport.admin().ensure(new TopicSpec("secured", 1, List.of("g")));
      RabbitEnvironment.result(transport.send(message("secured", "hello")));
    }
  }

  private static TransportException refused(String address, Map<String, String> properties) {
    return refusedAtOnce(config(address, properties));
  }

  /** Refused without the connect timeout, which is longer than a test may last. */
  private static TransportException refusedAtOnce(TransportConfig config) {
    TransportException refused =
        assertThrows(TransportException.class, () -> Transports.open(config).close());
    assertEquals(Verdict.REFUSED, refused.verdict(), reported(refused));
    String all = Disclosure.of(refused);
    assertTrue(!all.contains(SECRET), "a password in the chain of exceptions");
    assertTrue(!all.contains(CERTIFICATES.password()), "a store's password there");
    assertTrue(!config.toString().contains(SECRET), "a password in " + config);
    return refused;
  }

  /** Trusts the authority by its PEM file unless the test sets another. */
  private static TransportConfig config(String address, Map<String, String> properties) {
    Map<String, String> all = new HashMap<>();
    all.put("ssl.trust.store", CERTIFICATES.authority().toString());
    all.put("ssl.trust.store.type", "PEM");
    all.putAll(properties);
    return TransportConfig.of(BrokerAddress.parse(address)).connectTimeout(CONNECT).properties(all);
  }

  private static Map<String, String> store(String what, String file, String type) {
    Map<String, String> store = new HashMap<>();
    store.put("ssl." + what + ".store", file);
    store.put("ssl." + what + ".store.type", type);
    store.put("ssl." + what + ".store.password", CERTIFICATES.password());
    return store;
  }

  private static String address(String user, String password) {
    return server.tlsAddress().replace("//", "//" + user + ":" + password + "@");
  }

  private static Outgoing message(String topic, String id) {
    return new Outgoing(id, topic, 0, "k", Map.of(), new byte[] {1});
  }

  private static String reported(TransportException failure) {
    return String.valueOf(failure.getMessage());
  }
}
