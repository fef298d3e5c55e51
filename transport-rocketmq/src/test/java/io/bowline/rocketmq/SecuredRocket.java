// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;

/** A RocketMQ that asks who calls and shows a certificate, which may be changed. */
public final class SecuredRocket implements AutoCloseable {
  public static final TestCertificates CERTIFICATES = TestCertificates.get();
  public static final String BOSS = "boss";
  public static final String PASSWORD = "Very5ecretIndeed";

  /** Longer than a test may last, so that no refusal seen here came from its end. */
  private static final Duration CONNECT = Duration.ofHours(3);

  private final Path shown;
  private final LocalRocket server;

  public SecuredRocket(Path shown) throws IOException {
    this.shown = shown;
    show(CERTIFICATES.server());
    TestCertificates.Identity here =
        new TestCertificates.Identity(
            CERTIFICATES.server().keyStore(),
            shown.resolve("shown.pem"),
            shown.resolve("shown.key"));
    server =
        LocalRocket.startNew(LocalRocketSetup.plain().superUser(BOSS, PASSWORD).certificate(here));
  }

  public LocalRocket server() {
    return server;
  }

  @Override
  public void close() {
    server.close();
  }

  /** What it shows after its next start. */
  public void show(TestCertificates.Identity identity) throws IOException {
    StandardCopyOption over = StandardCopyOption.REPLACE_EXISTING;
    Files.copy(identity.certificate(), shown.resolve("shown.pem"), over);
    Files.copy(identity.key(), shown.resolve("shown.key"), over);
  }

  public static Map<String, String> trusting(Path store) {
    return Map.of(
        "ssl", "true",
        "ssl.trust.store", store.toString(),
        "ssl.trust.store.password", CERTIFICATES.password());
  }

  public Transport open(String credentials, Map<String, String> options) {
    return openAt(server.address(), credentials, options);
  }

  public static Transport openAt(String at, String credentials, Map<String, String> options) {
    return openAt(at, credentials, options, Duration.ofMinutes(2));
  }

  private static Transport openAt(
      String at, String credentials, Map<String, String> options, Duration connectTimeout) {
    String address = at.replace("://", "://" + credentials);
    return new RocketTransportProvider()
        .open(
            TransportConfig.of(BrokerAddress.parse(address))
                .properties(options)
                .connectTimeout(connectTimeout)
                .confirmTimeout(Duration.ofSeconds(30)));
  }

  public Transport open() {
    return open(BOSS + ":" + PASSWORD + "@", trusting(CERTIFICATES.trustStore()));
  }

  public static String refusal(String at, String credentials, Map<String, String> options) {
    TransportException refused =
        assertThrows(
            TransportException.class, () -> openAt(at, credentials, options, CONNECT).close());
    assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
    return String.valueOf(refused.getMessage());
  }

  public String refusal(String credentials, Map<String, String> options) {
    return refusal(server.address(), credentials, options);
  }

  public static void assertSays(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), () -> "'" + part + "' is not in: " + text);
    }
  }
}
