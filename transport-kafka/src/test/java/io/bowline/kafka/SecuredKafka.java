// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.TransportConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** A Kafka that asks who is there, its users and their rights. */
public final class SecuredKafka implements AutoCloseable {
  public static final String SECRET = "s3cret-\"quoted\"-Grüße";
  private static final TestCertificates CERTIFICATES = TestCertificates.get();

  public final LocalKafka server;
  public final PlainKafka plain;

  public SecuredKafka() {
    this(Map.of());
  }

  /** With further settings of the broker. */
  SecuredKafka(Map<String, String> settings) {
    server = LocalKafka.startSecured(settings);
    plain = new PlainKafka(server.address());
  }

  public TransportConfig at(LocalKafkaListener listener, Map<String, String> properties) {
    return at("", listener, properties);
  }

  /** With a login, {@code user:password@}, percent-encoded. */
  public TransportConfig at(
      String login, LocalKafkaListener listener, Map<String, String> properties) {
    String address = "kafka://" + login + server.hostOf(listener);
    Map<String, String> all = new HashMap<>(properties);
    all.putIfAbsent("security.protocol", listener.protocol());
    return Patience.config(address).properties(all);
  }

  public static Map<String, String> trusting() {
    return trust(CERTIFICATES.trustStore());
  }

  public static Map<String, String> trustingOthers() {
    return trust(CERTIFICATES.otherTrustStore());
  }

  static Map<String, String> trust(Path store) {
    return Map.of(
        "ssl.truststore.type", "PKCS12",
        "ssl.truststore.location", store.toString(),
        "ssl.truststore.password", CERTIFICATES.password());
  }

  public static Map<String, String> withCertificate() {
    Map<String, String> properties = new HashMap<>(trusting());
    properties.put("ssl.keystore.type", "PKCS12");
    properties.put("ssl.keystore.location", CERTIFICATES.client().keyStore().toString());
    properties.put("ssl.keystore.password", CERTIFICATES.password());
    properties.put("ssl.key.password", CERTIFICATES.password());
    return properties;
  }

  public static Map<String, String> scram(String user, String password) {
    Map<String, String> properties = new HashMap<>(trusting());
    properties.put("sasl.mechanism", "SCRAM-SHA-512");
    properties.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\""
                .formatted(user)
            + " password=\"%s\";".formatted(password.replace("\"", "\\\"")));
    return properties;
  }

  /** Makes a user of SCRAM, or changes the password. */
  public void user(String name, String password) {
    ScramCredentialInfo how = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    alter(new UserScramCredentialUpsertion(name, how, password));
  }

  public void remove(String user) {
    alter(new UserScramCredentialDeletion(user, ScramMechanism.SCRAM_SHA_512));
  }

  private void alter(UserScramCredentialAlteration alteration) {
    PlainKafka.get(plain.admin.alterUserScramCredentials(List.of(alteration)).all());
  }

  /** Grants a user something on all topics whose names begin so. */
  public void grant(String user, String topics, AclOperation... operations) {
    grant(user, new ResourcePattern(ResourceType.TOPIC, topics, PatternType.PREFIXED), operations);
  }

  /** Takes away what {@link #grant} gave for these topics. */
  public void revokeAll(String topics) {
    ResourcePattern pattern = new ResourcePattern(ResourceType.TOPIC, topics, PatternType.PREFIXED);
    AclBindingFilter all = new AclBindingFilter(pattern.toFilter(), AccessControlEntryFilter.ANY);
    PlainKafka.get(plain.admin.deleteAcls(List.of(all)).all());
  }

  public void grantGroup(String user, String group, AclOperation... operations) {
    grant(user, new ResourcePattern(ResourceType.GROUP, group, PatternType.LITERAL), operations);
  }

  public void grantCluster(String user, AclOperation... operations) {
    grant(
        user,
        new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
        operations);
  }

  private void grant(String user, ResourcePattern pattern, AclOperation... operations) {
    for (AclOperation operation : operations) {
      AccessControlEntry entry =
          new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW);
      PlainKafka.get(plain.admin.createAcls(List.of(new AclBinding(pattern, entry))).all());
    }
  }

  @Override
  public void close() {
    plain.close();
    server.close();
  }
}
