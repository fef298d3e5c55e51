// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.CauseChain;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Addresses as people type them. Core's tests have no transport, so nothing is connected. */
final class TypedAddressesTest {
  private static final String CLEAN = "kafka://me:s3cret@a:1,b:2?acks=all";

  static Stream<String> spellings() {
    return Stream.of(
        " " + CLEAN,
        CLEAN + " ",
        "\t" + CLEAN + "\n",
        CLEAN + "\r",
        CLEAN + "\r\n",
        "\ufeff" + CLEAN,
        "\u00a0" + CLEAN + "\u00a0",
        CLEAN + "\u200b",
        '"' + CLEAN + '"',
        "'" + CLEAN + "'",
        "`" + CLEAN + "`",
        "“" + CLEAN + "”",
        " \" " + CLEAN + " \"\r",
        CLEAN + "&",
        "KAFKA://me:s3cret@a:1,b:2?acks=all",
        "kafka://me:s3cret@a:1, b:2?acks=all",
        "kafka://me:s3cret@a:1,\u00a0b:2?acks=all",
        "kafka://me:s3cret@a:1,\n  b:2?acks=all",
        "kafka://me:s3cret@a:1,b:2/?acks=all",
        "kafka://me:s3cret@a:1,b:2 ? acks=all",
        "kafka://me:s3cret@a:1,b:2?&acks=all");
  }

  @ParameterizedTest
  @MethodSource("spellings")
  void aSpellingEqualsTheCleanAddress(String typed) {
    assertEquals(parts(CLEAN), parts(typed));
  }

  @Test
  void aLineBreakAfterAHostIsNamed() {
    String refusal =
        assertThrows(IllegalArgumentException.class, () -> BrokerAddress.parse("kafka://h\n:9092"))
            .toString();
    assertTrue(refusal.contains("line break"), refusal);
  }

  private static List<Object> parts(String text) {
    BrokerAddress address = BrokerAddress.parse(text);
    return List.of(address.toString(), address.password(), address.query());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          ""                                      | empty
          h:9092                                  | no scheme
          me:s3cret@h:5672                        | no scheme
          kafka:/h:9092                           | ends with ://
          kafka//h:9092                           | ends with ://
          kafka:h:9092                            | ends with ://
          "kafka://me:s3cret@h:9092               | quote
          kafka://me:s3cret@h:9092"               | quote
          kafka://"h:9092"?a=s3cret               | quote
          kafka://h'                              | quote
          ${BROKER}                               | placeholder
          $BROKER                                 | placeholder
          %BROKER%                                | placeholder
          kafka://${HOST}:9092                    | placeholder
          kafka://h:${PORT}                       | placeholder
          kafka://{{ BROKER }}                    | placeholder
          amqp://me:s3cret@<host>:5672            | placeholder
          ADDRESS=kafka://me:s3cret@h             | name of a setting
          bootstrap.servers=h:9092                | name of a setting
          jdbc:mysql://h/shop?password=s3cret     | database
          kafka://h:9092 # production             | comment
          kafka://a:9092 b:9092                   | commas separate hosts
          kafka://a b                             | commas separate hosts
          kafka://h: 9092                         | blank
          rocketmq://a:8081;b:8081                | comma separates hosts
          kafka://h;ssl.key.password=s3cret       | ? begins the settings
          rocketmq://h：8081                      | full-width
          rocketmq：//h:8081                      | full-width
          kafka://a:9092,kafka://b:9092           | scheme only once
          kafka://SASL_SSL://h:9092               | scheme only once
          SASL_SSL://a:9092,SASL_SSL://b:9092     | scheme only once
          kafka://h:9O92                          | port is not a number
          kafka://h:                              | port is not a number
          kafka://h:90920                         | 1 to 65535
          kafka://h:909200                        | 1 to 65535
          kafka://::1:9092                        | brackets
          kafka://a:9092,                         | host is missing
          amqp://me:s3c/ret@h                     | percent-encoded
          amqp://me:s3c%ret@h                     | write %25
          kafka://h?a=1&amp;ssl.key.password=s3c  | &amp;
          SASL_SSL://h:9092                       | kafka://host:port?security.protocol=SASL_SSL
          PLAINTEXT://h:9092                      | kafka://host:port?security.protocol=PLAINTEXT
          ssl://me:s3cret@h:9093                  | kafka://host:port?security.protocol=SSL
          https://me:s3cret@h:15671               | known schemes
          kafka+ssl://h:9093                      | known schemes
          amqp://me:s3cret@h                      | bowline-transport-rabbitmq
          """)
  void aMistakeIsNamedWithoutTheSecret(String typed, String cause) {
    Exception refused =
        assertThrows(
            IllegalArgumentException.class,
            () -> Transports.open(TransportConfig.of(BrokerAddress.parse(typed))));

    String withoutExamples = refused.toString().replaceFirst("; expected scheme.*", "");
    assertTrue(withoutExamples.contains(cause), withoutExamples);
    assertFalse(CauseChain.of(refused).toString().contains("s3c"), refused::toString);
  }

  @Test
  void anAddressThatWasSavedAsUtf16AndReadAsLatin1IsRecognized() {
    Exception refused =
        assertThrows(
            IllegalArgumentException.class, () -> BrokerAddress.parse(CLEAN.replace("", "\0")));

    assertTrue(refused.toString().contains("UTF-16"), refused::toString);
  }

  @Test
  void passwordsAndNamesOfBrokersInMemoryKeepQuotesAndBlanks() {
    assertEquals("'a #b'", BrokerAddress.parse("amqp://me:'a #b'@h").password().orElseThrow());
    assertEquals(
        "memory://Ann's test #1", BrokerAddress.parse("memory://Ann's test #1").toString());
  }
}
