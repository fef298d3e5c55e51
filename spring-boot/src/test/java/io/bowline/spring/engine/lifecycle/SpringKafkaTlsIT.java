// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.spring.Billing;
import io.bowline.spring.BootSettings;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BrokerAwayTest;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.engine.access.ServiceConnectionFinderTest;
import io.bowline.spring.engine.access.ServiceConnectionFinderTest.SecuredKafka;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.bowline.testkit.tls.TestCertificates;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Boot's own settings, against a Kafka that requires TLS and logins. */
final class SpringKafkaTlsIT {
  private static final TestCertificates CERTIFICATES = TestCertificates.get();
  private static final String PATIENT =
      "bowline.connect-timeout=" + Patience.connect().toSeconds() + "s";
  private static final String SSL = "spring.kafka.security.protocol=SSL";

  private static LocalKafka kafka;

  private final ConnectionLog log = new ConnectionLog();
  private final ApplicationContextRunner service =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(SslAutoConfiguration.class, BowlineAutoConfiguration.class))
          .withPropertyValues(PATIENT);

  @BeforeAll
  static void startServer() {
    kafka = LocalKafka.startSecured();
  }

  @AfterAll
  static void closeServer() {
    kafka.close();
  }

  @AfterEach
  void noSecretWasLogged() {
    log.close();
    assertThat(log.all()).doesNotContain(CERTIFICATES.password(), "PRIVATE KEY");
  }

  private static String servers(LocalKafkaListener listener) {
    return "spring.kafka.bootstrap-servers=" + kafka.hostOf(listener);
  }

  private static String[] trusting() {
    return new String[] {
      "spring.kafka.ssl.trust-store-location=" + CERTIFICATES.trustStore().toUri(),
      "spring.kafka.ssl.trust-store-type=PKCS12",
      "spring.kafka.ssl.trust-store-password=" + CERTIFICATES.password()
    };
  }

  private static void connects(ApplicationContextRunner runner) {
    runner.run(context -> assertTrue(context.getBean(BrokerConnection.class).hasEverConnected()));
  }

  @Test
  void anAddressBesideBootsTlsSettingsSendsAndReceivesWithTls() {
    Billing billing =
        new Billing(BrokerAwayTest.Worker.class, SslAutoConfiguration.class)
            .with("bowline.address=kafka://" + kafka.hostOf(LocalKafkaListener.TLS), PATIENT)
            .with(SSL, "spring.kafka.ssl.bundle=broker")
            .with(BootSettings.bundle());
    billing.run(_ -> {
      billing.send(Billing.order("one"));
      Patience.until("it arrives", () -> billing.seen().contains("one"));
    });
  }

  @Test
  @Tag("long")
  void aBundleShowsItsCertificate() {
    connects(
        service
            .withPropertyValues(servers(LocalKafkaListener.MUTUAL_TLS), SSL)
            .withPropertyValues("spring.kafka.ssl.bundle=broker")
            .withPropertyValues(BootSettings.bundle()));
  }

  @Test
  @Tag("long")
  void aServiceConnectionShowsItsCertificate() {
    List<String> hosts = List.of(kafka.hostOf(LocalKafkaListener.MUTUAL_TLS));
    connects(
        service.withBean(
            SecuredKafka.class,
            () -> new SecuredKafka(hosts, ServiceConnectionFinderTest.bundle())));
  }

  @Test
  @Tag("long")
  void aLoginIsUsedAndAWrongOneEndsTheStart() {
    ApplicationContextRunner sasl =
        service
            .withPropertyValues(trusting())
            .withPropertyValues(
                servers(LocalKafkaListener.SASL_TLS),
                "spring.kafka.security.protocol=SASL_SSL",
                "spring.kafka.properties.sasl.mechanism=PLAIN");
    String login =
        "spring.kafka.properties.sasl.jaas.config="
            + "org.apache.kafka.common.security.plain.PlainLoginModule required username=\""
            + LocalKafkaListener.PLAIN_USER
            + "\" password=\""
            + LocalKafkaListener.plainPassword();
    connects(sasl.withPropertyValues(login + "\";"));
    sasl.withPropertyValues(login + "-wrong\";")
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("Authentication failed"));
  }

  @Test
  @Tag("long")
  void anUntrustedCertificateEndsTheStart() {
    service
        .withPropertyValues(trusting())
        .withPropertyValues(servers(LocalKafkaListener.UNTRUSTED), SSL)
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("SSL handshake"));
  }
}
