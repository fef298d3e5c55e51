// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.Billing;
import io.bowline.spring.BootSettings;
import io.bowline.spring.BrokerAwayTest;
import io.bowline.spring.ConnectionLog;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.testkit.tls.TestCertificates;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;

/** Boot's own settings, against a RabbitMQ that requires TLS and a client's certificate. */
@Tag("long")
final class SpringRabbitTlsIT {
  private static final TestCertificates CERTIFICATES = TestCertificates.get();

  @AutoClose private static LocalRabbit rabbit;

  private final ConnectionLog log = new ConnectionLog();
  private final Billing billing =
      new Billing(BrokerAwayTest.Worker.class, SslAutoConfiguration.class)
          .with("bowline.address=", "bowline.topics[0].lanes=1")
          .with("bowline.connect-timeout=" + Patience.connect().toSeconds() + "s");

  @BeforeAll
  static void startServer() {
    rabbit =
        LocalRabbit.startNewest(
            LocalRabbitSetup.plain().tls(CERTIFICATES.server()).clientCertificates());
  }

  @AfterEach
  void noSecretWasLogged() {
    log.close();
    assertThat(log.all()).doesNotContain(CERTIFICATES.password(), BootSettings.SECRET);
  }

  private void sendsAndReceives(String text) {
    billing.run(_ -> {
      billing.send(Billing.order(text));
      Patience.until("it arrives", () -> billing.seen().contains(text));
    });
  }

  private Billing withBundle() {
    return billing
        .with("spring.rabbitmq.addresses=" + rabbit.tlsAddress())
        .with("spring.rabbitmq.ssl.bundle=broker")
        .with(BootSettings.bundle());
  }

  @Test
  void hostPortAndStoresAreUsed() {
    URI address = URI.create(rabbit.tlsAddress());
    billing.with(
        "spring.rabbitmq.host=" + address.getHost(),
        "spring.rabbitmq.port=" + address.getPort(),
        "spring.rabbitmq.ssl.enabled=true",
        "spring.rabbitmq.ssl.trust-store=" + CERTIFICATES.trustStore().toUri(),
        "spring.rabbitmq.ssl.trust-store-password=" + CERTIFICATES.password(),
        "spring.rabbitmq.ssl.key-store=" + CERTIFICATES.client().keyStore(),
        "spring.rabbitmq.ssl.key-store-password=" + CERTIFICATES.password());
    sendsAndReceives("by stores");
  }

  @Test
  void addressesAndABundleAreUsed() {
    withBundle();
    sendsAndReceives("by a bundle");
  }

  @Test
  void aWrongPasswordEndsTheStart() {
    withBundle()
        .with("spring.rabbitmq.password=" + BootSettings.SECRET)
        .isRefused("ACCESS_REFUSED");
  }

  @Test
  void anUntrustedCertificateEndsTheStart() {
    billing
        .with(
            "spring.rabbitmq.addresses=" + rabbit.tlsAddress(),
            "spring.rabbitmq.ssl.trust-store=" + CERTIFICATES.otherTrustStore().toUri(),
            "spring.rabbitmq.ssl.trust-store-password=" + CERTIFICATES.password())
        .isRefused("certif");
  }
}
