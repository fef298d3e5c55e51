// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.spring.engine.access.BrokerAccessSettings;
import io.bowline.testkit.tls.TestCertificates;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** What the starter makes of an application's settings. Connects to nothing. */
public final class BootSettings {
  public static final String SECRET = "hunter2";

  private final List<String> properties = new ArrayList<>();
  private final List<ConnectionDetails> services = new ArrayList<>();

  @EnableConfigurationProperties(BowlineProperties.class)
  public static class Bound {}

  public BootSettings(String... properties) {
    this.properties.addAll(List.of(properties));
  }

  /** The SSL bundle {@code broker}, with the trusted authority and the client's key. */
  public static String[] bundle() {
    TestCertificates certificates = TestCertificates.get();
    String bundle = "spring.ssl.bundle.pem.broker.";
    return new String[] {
      bundle + "truststore.certificate=" + certificates.authority().toUri(),
      bundle + "keystore.certificate=" + certificates.client().certificate().toUri(),
      bundle + "keystore.private-key=" + certificates.client().key().toUri()
    };
  }

  public BootSettings with(String... more) {
    properties.addAll(List.of(more));
    return this;
  }

  public BootSettings service(ConnectionDetails details) {
    services.add(details);
    return this;
  }

  public Optional<BrokerAccessSettings> find() {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      TestPropertyValues.of(properties).applyTo(context);
      context.register(Bound.class, SslAutoConfiguration.class);
      for (int i = 0; i < services.size(); i++) {
        context.getBeanFactory().registerSingleton("service" + i, services.get(i));
      }
      context.refresh();
      return BrokerAccessSettings.of(context.getBean(BowlineProperties.class), context);
    }
  }

  public BrokerAccessSettings access() {
    return find().orElseThrow();
  }

  /** Fails unless they are refused with these words, and without the secret. */
  public void isRefused(String... words) {
    IllegalStateException refused = assertThrows(IllegalStateException.class, this::find);
    assertThat(refused.getMessage()).contains(words);
    for (Throwable one = refused; one != null; one = one.getCause()) {
      assertThat(one.toString()).doesNotContain(SECRET);
    }
  }
}
