// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.CauseChain;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A provider's properties with one line changed. MODULE stands for the login module of PLAIN. */
final class ConnectionPropertiesTest {
  private static final String MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";

  private static final Map<String, String> CLEAN =
      Map.of(
          "security.protocol", "SASL_SSL",
          "sasl.mechanism", "PLAIN",
          "sasl.jaas.config", MODULE + " required username='me' password='hush';",
          "session.timeout.ms", "45000",
          "acks", "all");

  private static TransportConfig config(String host, Map<String, String> changed) {
    Map<String, String> properties = new HashMap<>(CLEAN);
    changed.forEach((name, value) -> properties.put(name, value.replace("MODULE", MODULE)));
    properties.values().removeIf("none"::equals);
    return TransportConfig.of(BrokerAddress.parse("kafka://" + host)).properties(properties);
  }

  private static Map<String, Object> producer(Map<String, String> changed) {
    return KafkaClientSettings.of(config("h:9092", changed)).forProducer();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          bootstrap.servers | h:9092
          bootstrap.servers | ~h:9092, ~
          bootstrap.servers | SASL_SSL://h:9092
          bootstrap.servers | "H"
          security.protocol | ~sasl_ssl ~
          security.protocol | "SASL_SSL"
          sasl.mechanism    | plain
          sasl.mechanism    | 'PLAIN'
          sasl.jaas.config  | MODULE required username='me' password='hush'
          sasl.jaas.config  | "MODULE required username='me' password='hush';"
          key.serializer    | org.apache.kafka.common.serialization.ByteArraySerializer
          """)
  void aSpellingEqualsTheCleanProperties(String name, String value) {
    assertEquals(producer(Map.of()), producer(Map.of(name, value)));
  }

  @Test
  void noBreakSpacesCountOnlyWithinAValueOfTheLogin() {
    String copied = "MODULE\u00a0required\u00a0password='$1\\'\u00a0';";

    assertEquals(
        MODULE + " required password='$1\\'\u00a0';",
        producer(Map.of("sasl.jaas.config", copied)).get("sasl.jaas.config"));
  }

  @Test
  void furtherServersOfTheSameClusterAreUsed() {
    assertEquals(
        "h:9092,i:1", producer(Map.of("bootstrap.servers", "i:1,h:9092")).get("bootstrap.servers"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          bootstrap.servers       | other:9092                             | other hosts, other:9092
          bootstrap.servers       | {{ BROKER_ENDPOINT }}                  | bootstrap.servers is not a list
          sasl.mechanism          | none                                   | sasl.mechanism must be one of
          sasl.mechanism          | SCRAM-SHA512                           | sasl.mechanism must be one of
          security.protocol       | SASL-SSL                               | security.protocol
          sasl.jaas.config        | none                                   | needs sasl.jaas.config
          sasl.jaas.config        | MODULE username='me' password='hush';  | sasl.jaas.config is malformed
          sasl.jaas.config        | MODULE required password='a'hush'b';   | sasl.jaas.config is malformed
          sasl.jaas.config        | MODULE required password=a hush;       | sasl.jaas.config is malformed
          sasl.jaas.config        | com.example.Lost required a='hush';    | com.example.Lost
          ssl.truststore.location | missing.jks                            | NoSuchFileException missing.jks
          request.timeout.ms      | 45s                                    | request.timeout.ms
          key.serializer          | org.example.StringSerializer           | writes and reads bytes
          """)
  void aMistakeIsNamedWithoutTheSecret(String name, String value, String cause) throws IOException {
    assertRefused(Map.of(name, value), cause);
  }

  @Test
  void aMissingKeyStoreIsNamed() throws IOException {
    assertRefused(
        Map.of("ssl.keystore.location", "me.p12", "ssl.keystore.password", "hush"), "me.p12");
  }

  @Test
  void propertiesForLibrdkafkaAreRecognized() throws IOException {
    assertRefused(
        Map.of("sasl.jaas.config", "none", "sasl.username", "me", "sasl.password", "hush"),
        "librdkafka");
  }

  @Test
  void allUnsafePropertiesAreNamedAtOnce() throws IOException {
    assertRefused(
        Map.of("group.id", "billing", "auto.offset.reset", "earliest"),
        "group.id",
        "auto.offset.reset");
  }

  private static void assertRefused(Map<String, String> changed, String... causes)
      throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      TransportConfig config =
          config("127.0.0.1:" + silent.getLocalPort(), changed)
              .connectTimeout(Duration.ofMillis(1));
      TransportException refused =
          assertThrows(TransportException.class, () -> KafkaTransport.open(config));

      assertEquals(Verdict.REFUSED, refused.verdict(), refused::toString);
      for (String cause : causes) {
        assertTrue(refused.toString().contains(cause), refused::toString);
      }
      assertFalse(CauseChain.of(refused).toString().contains("hush"), refused::toString);
    }
  }
}
