// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.KeyStoreFile;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RabbitTlsContextsTest {
  private static final TestCertificates CERTIFICATES = TestCertificates.get();

  @TempDir private Path folder;

  @Test
  void storesOfEveryKindAreRead() throws IOException {
    String password = CERTIFICATES.password();
    assertNotNull(
        RabbitTlsContexts.createContext(
            store(CERTIFICATES.trustStore(), "PKCS12", password),
            store(CERTIFICATES.client().keyStore(), "PKCS12", password)));
    Path both = folder.resolve("client.pem");
    Files.writeString(
        both,
        Files.readString(CERTIFICATES.client().key())
            + Files.readString(CERTIFICATES.client().certificate()));
    assertNotNull(
        RabbitTlsContexts.createContext(
            store(CERTIFICATES.authority(), "PEM", ""), store(both, "PEM", "")));
    assertNotNull(RabbitTlsContexts.createContext(null, null));
  }

  @Test
  void certificatesAreReadWithoutAPasswordUnlessTheyAreEncrypted() throws Exception {
    Path bundle = folder.resolve("bundle.pem");
    Files.writeString(bundle, "# Főtanúsítvány\n" + Files.readString(CERTIFICATES.authority()));
    KeyStore jks = KeyStore.getInstance("JKS");
    jks.load(null, null);
    jks.setCertificateEntry("ca", store(bundle, "PEM", "").read().getCertificate("certificate-0"));
    Path file = folder.resolve("trust.jks");
    try (OutputStream out = Files.newOutputStream(file)) {
      jks.store(out, "changeit".toCharArray());
    }
    assertEquals(1, store(file, "JKS", "").read().size());
    refusal(store(CERTIFICATES.trustStore(), "PKCS12", ""));
  }

  @Test
  void aWrongPasswordIsRefusedAndNotShown() {
    String text = refusal(store(CERTIFICATES.trustStore(), "PKCS12", "hunter2"));
    assertTrue(text.contains("trust.p12 (PKCS12)"), text);
    assertFalse(text.contains("hunter2"), text);
  }

  @Test
  void aLineBreakAfterAPasswordIsNamed() {
    String text =
        refusal(store(CERTIFICATES.trustStore(), "PKCS12", CERTIFICATES.password() + "\n"));
    assertTrue(text.contains("password ends with a line break"), text);
  }

  @Test
  void anInvalidStoreIsRefusedByName() throws IOException {
    refusal(store(folder.resolve("missing.p12"), "PKCS12", ""));
    Path text = Files.writeString(folder.resolve("text.pem"), "nothing");
    assertTrue(refusal(store(text, "PEM", "")).contains("No certificate"));
    Path old =
        Files.writeString(
            folder.resolve("old.pem"),
            "-----BEGIN RSA PRIVATE KEY-----\nAAAA\n-----END RSA PRIVATE KEY-----\n");
    assertTrue(refusal(store(old, "PEM", "")).contains("PKCS#8"));
  }

  private static KeyStoreFile store(Path file, String type, String password) {
    return new KeyStoreFile("ssl.trust.store", file.toString(), type, password);
  }

  private static String refusal(KeyStoreFile store) {
    TransportException refused =
        assertThrows(TransportException.class, () -> RabbitTlsContexts.createContext(store, null));
    assertEquals(Verdict.REFUSED, refused.verdict());
    return String.valueOf(refused.getMessage());
  }
}
