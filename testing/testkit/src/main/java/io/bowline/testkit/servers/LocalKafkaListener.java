// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.HostSystem;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.testkit.tls.TestCertificates.Identity;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The listeners of a {@linkplain LocalKafka#startSecured secured} Kafka node. Those with SASL
 * accept PLAIN for the user {@value #PLAIN_USER} only, and SCRAM-SHA-256 and -512 for users that a
 * test creates by Kafka's admin client at {@link LocalKafka#address()}.
 */
public enum LocalKafkaListener {
  /** TLS with a good certificate; clients need none. */
  TLS("SSL"),
  /** TLS, and clients must show a certificate of the trusted authority. */
  MUTUAL_TLS("SSL"),
  /** TLS with a certificate that expired a day ago. */
  EXPIRED("SSL"),
  /** TLS with a certificate of an authority that clients do not trust. */
  UNTRUSTED("SSL"),
  /** SASL in TLS. */
  SASL_TLS("SASL_SSL"),
  /** SASL without TLS. */
  SASL_CLEAR("SASL_PLAINTEXT");

  /** The user for PLAIN, with the password {@link #plainPassword()}. */
  public static final String PLAIN_USER = "paula";

  /**
   * Settings for access control. Brokers, and clients on the same listener, have all permissions.
   * Of topics whose names begin with {@code managed-}, clients cannot set any option.
   */
  static final Map<String, String> ACCESS_CONTROL_SETTINGS =
      Map.of(
          "create.topic.policy.class.name",
          "io.bowline.servers.kafka.ManagedTopics",
          "authorizer.class.name",
          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users",
          "User:ANONYMOUS");

  private final String protocol;

  LocalKafkaListener(String protocol) {
    this.protocol = protocol;
  }

  /** The {@code security.protocol} of this listener. */
  public String protocol() {
    return protocol;
  }

  /**
   * The password of {@value #PLAIN_USER}, the same as that of the certificates; new in each JVM.
   */
  public static String plainPassword() {
    return TestCertificates.get().password();
  }

  /** The name of the listener in settings, which do not allow underscores. */
  String listenerName() {
    return name().replace("_", "");
  }

  Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    String prefix = "listener.name." + listenerName().toLowerCase(Locale.ROOT) + ".";
    if (this != SASL_CLEAR) {
      TestCertificates certificates = TestCertificates.get();
      settings.put(prefix + "ssl.keystore.type", "PKCS12");
      settings.put(
          prefix + "ssl.keystore.location",
          HostSystem.formatForConfig(serverIdentity(certificates).keyStore()));
      settings.put(prefix + "ssl.keystore.password", certificates.password());
      settings.put(prefix + "ssl.key.password", certificates.password());
      settings.put(prefix + "ssl.truststore.type", "PKCS12");
      settings.put(
          prefix + "ssl.truststore.location",
          HostSystem.formatForConfig(certificates.trustStore()));
      settings.put(prefix + "ssl.truststore.password", certificates.password());
      settings.put(prefix + "ssl.client.auth", this == MUTUAL_TLS ? "required" : "none");
    }
    if (protocol.startsWith("SASL")) {
      String security = "org.apache.kafka.common.security.";
      settings.put(prefix + "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
      settings.put(
          prefix + "plain.sasl.jaas.config",
          "%splain.PlainLoginModule required user_%s=\"%s\";"
              .formatted(security, PLAIN_USER, plainPassword()));
      for (String scram : List.of("scram-sha-256", "scram-sha-512")) {
        settings.put(
            prefix + scram + ".sasl.jaas.config", security + "scram.ScramLoginModule required;");
      }
    }
    return settings;
  }

  private Identity serverIdentity(TestCertificates certificates) {
    return switch (this) {
      case EXPIRED -> certificates.expired();
      case UNTRUSTED -> certificates.untrusted();
      default -> certificates.server();
    };
  }
}
