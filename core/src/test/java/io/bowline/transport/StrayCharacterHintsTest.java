// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.cert.CertificateException;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;

final class StrayCharacterHintsTest {
  private final TransportException refusedLogin =
      new TransportException(Verdict.REFUSED, "The login was refused");

  private static TransportConfig config(String address) {
    return TransportConfig.of(BrokerAddress.parse(address));
  }

  private void assertNames(String part, TransportConfig config) {
    TransportException explained = StrayCharacterHints.addTo(refusedLogin, config);
    String text = explained.toString();
    assertTrue(text.contains("refused. There is a line break at the end of " + part + ","), text);
    assertFalse(text.contains("s3cret"), text);
    assertEquals(Verdict.REFUSED, explained.verdict());
    assertSame(refusedLogin, explained.getCause());
  }

  @Test
  void aLineBreakInAnAddressIsNamed() {
    assertNames("the password", config("amqp://me:s3cret\n@h"));
    assertNames("the user and of the password", config("amqp://me\r:s3cret%0A@h"));
    assertNames("the path of the address", config("amqp://h/shop\n?heartbeat=5"));
  }

  @Test
  void aLineBreakInSuppliedCredentialsIsNamed() {
    TransportConfig config =
        config("rocketmq://h")
            .credentials(() -> Credentials.of("me", "s3cret\n").token("s3cret\n"));
    assertEquals("s3cret\n", config.credentials().orElseThrow().get().password());
    assertNames("the password and of the token", config);
  }

  @Test
  void aLineBreakInAPropertyIsNamed() {
    TransportConfig config = config("kafka://h");
    assertNames(
        "a quoted value in jaas",
        config.properties(Map.of("jaas", "Login required password=\"s3cret\n\";")));
  }

  @Test
  void lineBreaksThatDoNoHarmAreNotBlamed() {
    Map<String, String> properties =
        Map.of(
            "jaas",
            "Login required\nusername=\"me\"\npassword=\"s3cret\";\n",
            "ssl.key.password",
            "trimmed\n");
    assertSame(
        refusedLogin,
        StrayCharacterHints.addTo(
            refusedLogin, config("kafka://me:s3cret@a_b\n").properties(properties)));
  }

  @Test
  void anUnreachableBrokerKeepsItsFailure() {
    TransportException unanswered = new TransportException(Verdict.UNKNOWN, "No answer");
    assertSame(unanswered, StrayCharacterHints.addTo(unanswered, config("amqp://me:s3cret\n@h")));
  }

  @Test
  void anUnderscoreIsNamedIfTlsRefusesIt() {
    Throwable handshake =
        new SSLException(new CertificateException("Illegal given domain name: shop_broker"));
    TransportException refusal = new TransportException(Verdict.REFUSED, "No TLS", handshake);
    String text = StrayCharacterHints.addTo(refusal, config("amqps://shop_broker")).toString();
    assertTrue(text.contains("underscore"), text);
  }

  @Test
  void anotherFaultOfTheCertificateIsNotBlamedOnAnUnderscore() {
    Throwable handshake = new SSLException(new CertificateException("The certificate has expired"));
    TransportException refusal = new TransportException(Verdict.REFUSED, "No TLS", handshake);
    assertSame(refusal, StrayCharacterHints.addTo(refusal, config("amqps://broker")));
  }
}
