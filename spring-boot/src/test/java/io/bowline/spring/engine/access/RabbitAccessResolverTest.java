// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static io.bowline.spring.BootSettings.SECRET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BootSettings;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Address, login and TLS from {@code spring.rabbitmq.*}. */
final class RabbitAccessResolverTest {
  private static final String HOST = "spring.rabbitmq.host=mq";
  private static final String TLS = "spring.rabbitmq.ssl.enabled=true";
  private static final String USER = "spring.rabbitmq.username=shop";
  private static final String PASSWORD = "spring.rabbitmq.password=" + SECRET;

  @Test
  void hostPortLoginAndVirtualHostAreTaken() {
    BootSettings settings =
        new BootSettings(HOST, USER, "spring.rabbitmq.password=s3/cr t@$1")
            .with("spring.rabbitmq.port=5673", "spring.rabbitmq.virtual-host=/eu");
    assertEquals("rabbitmq://shop:s3%2Fcr%20t%40%241@mq:5673/%2Feu", settings.access().address());
  }

  @Test
  void addressesComeBeforeTheOtherProperties() {
    BootSettings settings =
        new BootSettings(HOST, USER, "spring.rabbitmq.addresses=amqps://me:pw@one/eu, two:5681");
    assertEquals("amqps://me:pw@one,two:5681/eu", settings.access().address());
  }

  @Test
  void anAddressOfTheSameBrokerGetsLoginAndTlsAndThatOfAnotherDoesNot() {
    BootSettings settings =
        new BootSettings(HOST, USER, PASSWORD, TLS, "spring.rabbitmq.ssl.verify-hostname=false");
    BrokerAccessSettings same = settings.with("bowline.address=amqps://mq:5671/eu").access();
    assertEquals("amqps://shop:" + SECRET + "@mq:5671/eu", same.address());
    assertEquals(Map.of("ssl.verify.hostname", "false"), same.properties());
    BrokerAccessSettings other = settings.with("bowline.address=amqps://other").access();
    assertEquals("amqps://other", other.address());
    assertEquals(Map.of(), other.properties());
  }

  @Test
  void tlsIsNeverLost() {
    new BootSettings(TLS, "bowline.address=rabbitmq://me:" + SECRET + "@mq")
        .isRefused("spring.rabbitmq.ssl.enabled asks for TLS", "amqps://");
    new BootSettings("spring.rabbitmq.ssl.trust-store=trust.p12", "bowline.address=rabbitmq://mq")
        .isRefused("spring.rabbitmq.ssl.trust-store asks for TLS");
    new BootSettings(TLS, "spring.rabbitmq.addresses=amqp://me:" + SECRET + "@mq")
        .isRefused("Write amqps://");
    new BootSettings("spring.rabbitmq.addresses=one,amqps://two,amqp://three")
        .isRefused("Write amqps://");
  }

  @Test
  void unsupportedSettingsAreRefused() {
    new BootSettings(HOST, TLS, "spring.rabbitmq.ssl.validate-server-certificate=false")
        .isRefused("spring.rabbitmq.ssl.trust-store");
    new BootSettings(BootSettings.bundle())
        .with(HOST, "spring.rabbitmq.ssl.bundle=broker")
        .with("spring.ssl.bundle.pem.broker.options.enabled-protocols=TLSv1.3")
        .isRefused("jdk.tls.client.protocols");
    new BootSettings("spring.rabbitmq.addresses=amqp://me:" + SECRET + "@mq?heartbeat=5")
        .isRefused("spring.rabbitmq.addresses is malformed");
  }

  @Test
  void theCopiesOfABundleAreDeletedWithTheConnection() {
    BrokerAccessSettings access =
        new BootSettings(BootSettings.bundle())
            .with(HOST, "spring.rabbitmq.ssl.bundle=broker")
            .access();
    assertEquals("amqps://mq", access.address());
    Path key = Path.of(access.properties().getOrDefault("ssl.key.store", "none"));
    assertThat(key).exists();
    access.cleanUpAfterClose().run();
    assertThat(key).doesNotExist();
  }
}
