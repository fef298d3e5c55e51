// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BootSettings;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.engine.access.BrokerAccessSettings;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.Credentials;
import java.io.File;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleRegistry;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** Certificates and logins that change while the application runs reach the transport. */
final class RenewedAccessTest {
  private final TestCertificates certificates = TestCertificates.get();

  @ParameterizedTest
  @CsvSource({
    "spring.kafka, bootstrap-servers=localhost:9093, ssl.keystore, ssl.keystore.location",
    "spring.rabbitmq, host=localhost, ssl.key.store, ssl.key.store"
  })
  void aReloadedBundleReplacesTheKeyStore(
      String prefix, String host, String store, String location) {
    new ApplicationContextRunner()
        .withUserConfiguration(BootSettings.Bound.class, SslAutoConfiguration.class)
        .withPropertyValues(BootSettings.bundle())
        .withPropertyValues(
            prefix + "." + host,
            prefix + ".ssl.bundle=broker",
            "spring.kafka.security.protocol=SSL",
            "spring.ssl.bundle.pem.broker.reload-on-update=true")
        .run(context -> {
          BrokerAccessSettings access =
              BrokerAccessSettings.of(context.getBean(BowlineProperties.class), context)
                  .orElseThrow();
          KeyStore renewed = open(certificates.server().keyStore());
          SslStoreBundle stores =
              SslStoreBundle.of(renewed, certificates.password(), open(certificates.trustStore()));

          context.getBean(SslBundleRegistry.class).updateBundle("broker", SslBundle.of(stores));

          Map<String, String> given = access.properties();
          KeyStore copy =
              KeyStore.getInstance(
                  new File(given.getOrDefault(location, "")),
                  given.getOrDefault(store + ".password", "").toCharArray());
          Certificate presented = copy.getCertificate("key");
          assertThat(renewed.getCertificateAlias(presented)).isNotNull();
          access.cleanUpAfterClose().run();
        });
  }

  private KeyStore open(Path file) throws Exception {
    return KeyStore.getInstance(file.toFile(), certificates.password().toCharArray());
  }

  @Test
  void rabbitGetsTheFileOfAStoreAndNoCopy() {
    Path file = certificates.client().keyStore();
    BrokerAccessSettings access =
        new BootSettings(
                "spring.rabbitmq.host=localhost",
                "spring.rabbitmq.ssl.key-store=" + file.toUri(),
                "spring.rabbitmq.ssl.key-store-password=" + certificates.password())
            .access();
    assertEquals(file.toString(), access.properties().get("ssl.key.store"));
  }

  static class Vault {
    @Bean
    Supplier<Credentials> login() {
      return () -> Credentials.of("shop", BootSettings.SECRET);
    }
  }

  static class OtherSuppliers {
    @Bean
    Supplier<String> text() {
      return () -> "text";
    }

    @Bean
    Supplier<?> anything() {
      return () -> 1;
    }
  }

  /** The refusal of two logins shows whether a bean was taken. */
  @Test
  void onlyASupplierOfCredentialsBecomesTheLogin() {
    ApplicationContextRunner service =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(BowlineAutoConfiguration.class))
            .withPropertyValues("bowline.address=memory://shop:fixed@renewed")
            .withUserConfiguration(OtherSuppliers.class)
            .withBean("raw", Supplier.class, () -> () -> "raw");
    service.run(context -> assertThat(context).hasNotFailed());
    service
        .withUserConfiguration(Vault.class)
        .run(context ->
            assertThat(context).getFailure().hasMessageContaining("a supplier of credentials too"));
  }
}
