// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static io.bowline.spring.BootSettings.SECRET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BootSettings;
import io.bowline.spring.ConnectionLog;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Address, login and TLS from {@code spring.kafka.*}. */
final class KafkaAccessResolverTest {
  private static final String SERVERS = "spring.kafka.bootstrap-servers=one:9093";
  private static final String SSL = "spring.kafka.security.protocol=SSL";
  private static final String JAAS = "spring.kafka.properties.sasl.jaas.config=" + SECRET;

  @Test
  void serversAndLoginAreTakenAndTheRestIsNamedInAWarning() {
    try (ConnectionLog log = new ConnectionLog()) {
      BrokerAccessSettings access =
          new BootSettings(
                  "spring.kafka.bootstrap-servers=SASL_SSL://one:9093, two:9093",
                  "spring.kafka.security.protocol=SASL_SSL",
                  JAAS,
                  "spring.kafka.properties.ssl.endpoint.identification.algorithm=",
                  "spring.kafka.properties.basic.auth.user.info=" + SECRET,
                  "spring.kafka.consumer.group-id=billing",
                  "bowline.properties.linger.ms=5")
              .access();
      assertEquals("kafka://one:9093,two:9093", access.address());
      assertEquals(
          Map.of(
              "security.protocol", "SASL_SSL",
              "sasl.jaas.config", SECRET,
              "ssl.endpoint.identification.algorithm", "",
              "linger.ms", "5"),
          access.properties());
      assertThat(log.warnings(BootPropertyReader.class))
          .contains(
              "[spring.kafka.consumer.group-id, spring.kafka.properties.basic.auth.user.info]")
          .doesNotContain(SECRET);
    }
  }

  @Test
  void withoutServersThereIsNoBroker() {
    assertThat(new BootSettings(SSL).find()).isEmpty();
  }

  @Test
  void aSettingOfOnlyOneClientIsUsed() {
    BrokerAccessSettings access =
        new BootSettings(
                "spring.kafka.consumer.bootstrap-servers=one:9093",
                "spring.kafka.producer.properties.security.protocol=SSL")
            .access();
    assertEquals("kafka://one:9093", access.address());
    assertEquals(Map.of("security.protocol", "SSL"), access.properties());
  }

  @Test
  void clientsThatDifferAreRefusedUntilBowlineHasItsOwnValue() {
    BootSettings settings =
        new BootSettings(SERVERS, JAAS, "spring.kafka.consumer.properties.sasl.jaas.config=other");
    settings.isRefused("spring.kafka.consumer.properties", "bowline.properties.sasl.jaas.config");
    settings.with("bowline.properties.sasl.jaas.config=own");
    assertEquals(Map.of("sasl.jaas.config", "own"), settings.access().properties());
    new BootSettings(SERVERS, "spring.kafka.producer.bootstrap-servers=two:9093")
        .isRefused("differ", "bowline.address");
  }

  @Test
  void theJaasPropertiesBecomeALogin() {
    BootSettings settings =
        new BootSettings(
            SERVERS,
            "spring.kafka.jaas.enabled=true",
            "spring.kafka.jaas.login-module=a.Module",
            "spring.kafka.jaas.options.password=a\"b");
    assertEquals(
        Map.of("sasl.jaas.config", "a.Module required password=\"a\\\"b\";"),
        settings.access().properties());
  }

  @Test
  void anAddressOfTheSameClusterGetsItsTls() {
    String address = "bowline.address=kafka://one:9093";
    Map<String, String> tls = Map.of("security.protocol", "SSL");
    assertEquals(tls, new BootSettings(address, SSL).access().properties());
    assertEquals(tls, new BootSettings(address, SSL, SERVERS).access().properties());
  }

  @Test
  void anAddressOfAnotherClusterGetsNoLoginAndNeedsItsOwnTls() {
    BootSettings settings = new BootSettings("bowline.address=kafka://two", SERVERS, SSL, JAAS);
    settings.isRefused("spring.kafka.security.protocol asks for TLS", "other servers");
    settings.with("bowline.properties.security.protocol=SSL");
    assertEquals(Map.of("security.protocol", "SSL"), settings.access().properties());
  }

  @Test
  void aLoginInTheAddressKeepsItsTlsAndReplacesBoots() {
    BootSettings settings =
        new BootSettings(
            "bowline.address=kafka://me:pw@one:9093",
            "spring.kafka.security.protocol=SASL_PLAINTEXT",
            JAAS);
    assertEquals(Map.of("security.protocol", "SASL_SSL"), settings.access().properties());
  }

  @Test
  void tlsIsNeverLost() {
    new BootSettings(SSL, "bowline.address=kafka://one?security.protocol=PLAINTEXT")
        .isRefused("asks for TLS");
    new BootSettings(SERVERS, SSL, "bowline.properties.security.protocol=SASL_PLAINTEXT")
        .isRefused("asks for TLS");
    new BootSettings(SERVERS, SSL, "spring.kafka.producer.security.protocol=PLAINTEXT")
        .isRefused("differ");
    new BootSettings(SERVERS, "spring.kafka.ssl.trust-store-password=" + SECRET)
        .isRefused(
            "spring.kafka.ssl.trust-store-password asks for TLS", "security.protocol to SSL");
    new BootSettings("spring.kafka.bootstrap-servers=SSL://one:9093").isRefused("asks for TLS");
  }

  @Test
  void aBundleGivesItsStoresAndOptions() {
    BootSettings settings =
        new BootSettings(BootSettings.bundle())
            .with(SERVERS, SSL, "spring.kafka.ssl.bundle=broker")
            .with("spring.ssl.bundle.pem.broker.options.enabled-protocols=TLSv1.3");
    assertThat(settings.access().properties())
        .containsEntry("ssl.enabled.protocols", "TLSv1.3")
        .containsKeys("ssl.truststore.certificates", "ssl.keystore.key")
        .doesNotContainKey("ssl.bundle");
    settings.with("bowline.properties.ssl.truststore.location=own.jks");
    assertThat(settings.access().properties())
        .containsKeys("ssl.truststore.location", "ssl.keystore.key")
        .doesNotContainKeys("ssl.truststore.certificates", "ssl.truststore.type");
  }

  @Test
  void aMissingStoreIsRefused() {
    new BootSettings(SERVERS, SSL, "spring.kafka.ssl.trust-store-location=classpath:none.p12")
        .isRefused("spring.kafka.ssl.trust-store-location does not exist");
  }

  @Test
  void bothBrokersAreRefusedUntilTheAddressChooses() {
    BootSettings settings = new BootSettings(SERVERS, SSL, "spring.rabbitmq.host=mq");
    settings.isRefused("Both", "Set bowline.address");
    settings.with("bowline.address=kafka://${spring.kafka.bootstrap-servers}");
    assertEquals(Map.of("security.protocol", "SSL"), settings.access().properties());
  }
}
