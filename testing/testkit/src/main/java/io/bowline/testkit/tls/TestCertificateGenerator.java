// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** Creates all keys in one store by keytool, and exports the files for brokers and clients. */
final class TestCertificateGenerator {
  private static final String PASSWORD_VARIABLE = "BOWLINE_TEST_PASSWORD";
  private static final String LOCALHOST_SAN = "san=dns:localhost,ip:127.0.0.1";
  private static final String PASSWORD_ALPHABET = "abcdefghijkmnpqrstuvwxyz23456789";

  private final Path folder;
  private final Path combinedKeyStore;
  private final String password;

  private TestCertificateGenerator(Path folder) {
    this.folder = folder;
    this.combinedKeyStore = folder.resolve("all.p12");
    this.password = randomPassword();
  }

  /** Creates all keys, certificates and trust stores in an existing empty folder. */
  static void makeIn(Path folder) throws IOException, GeneralSecurityException {
    TestCertificateGenerator maker = new TestCertificateGenerator(folder);
    maker.makeKeys();
    maker.exportFiles();
    Files.writeString(folder.resolve(TestCertificateCache.PASSWORD_FILE), maker.password);
  }

  private static String randomPassword() {
    SecureRandom random = new SecureRandom();
    StringBuilder password = new StringBuilder();
    random
        .ints(32, 0, PASSWORD_ALPHABET.length())
        .forEach(i -> password.append(PASSWORD_ALPHABET.charAt(i)));
    return password.toString();
  }

  private void makeKeys() throws IOException {
    generateKeyPair("ca", "CN=Bowline test authority", "-ext", "bc:c=ca:true", "-validity", "30");
    generateKeyPair("other", "CN=Another authority", "-ext", "bc:c=ca:true", "-validity", "30");
    generateKeyPair(
        "server", "CN=localhost", "-signer", "ca", "-ext", LOCALHOST_SAN, "-validity", "30");
    generateKeyPair(
        "untrusted", "CN=localhost", "-signer", "other", "-ext", LOCALHOST_SAN, "-validity", "30");
    generateKeyPair(
        "expired",
        "CN=localhost",
        "-signer",
        "ca",
        "-ext",
        LOCALHOST_SAN,
        "-startdate",
        "-11d",
        "-validity",
        "10");
    generateKeyPair(
        "client", "CN=" + TestCertificates.CLIENT_NAME, "-signer", "ca", "-validity", "30");
  }

  private void generateKeyPair(String alias, String distinguishedName, String... options)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                // Each run reads and writes the whole store, which is deleted afterwards.
                "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.macIterationCount=1",
                "-J-XX:+UseSerialGC",
                "-genkeypair",
                "-keyalg",
                "RSA",
                "-keysize",
                "2048",
                "-storetype",
                "PKCS12",
                "-keystore",
                combinedKeyStore.toString(),
                "-storepass:env",
                PASSWORD_VARIABLE,
                "-alias",
                alias,
                "-dname",
                distinguishedName));
    command.addAll(Arrays.asList(options));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put(PASSWORD_VARIABLE, password);
    Process keytool = builder.start();
    keytool.getOutputStream().close();
    String said = new String(keytool.getInputStream().readAllBytes(), UTF_8);
    int status = keytool.onExit().join().exitValue();
    if (status != 0) {
      throw new IllegalStateException(
          "keytool ended with " + status + " making " + alias + ": " + said);
    }
  }

  private void exportFiles() throws IOException, GeneralSecurityException {
    KeyStore made = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(combinedKeyStore)) {
      made.load(in, password.toCharArray());
    }
    for (String alias : List.of("server", "untrusted", "expired", "client")) {
      exportKeyAndCertificate(alias, made);
    }
    Certificate authority = made.getCertificate("ca");
    Files.writeString(folder.resolve("ca.pem"), toPem("CERTIFICATE", authority.getEncoded()));
    writeTrustStore("trust.p12", authority);
    writeTrustStore("other-trust.p12", made.getCertificate("other"));
    Files.delete(combinedKeyStore);
  }

  private void exportKeyAndCertificate(String alias, KeyStore sourceKeyStore)
      throws IOException, GeneralSecurityException {
    Key key = sourceKeyStore.getKey(alias, password.toCharArray());
    Certificate[] chain = sourceKeyStore.getCertificateChain(alias);
    KeyStore store = emptyKeyStore();
    store.setKeyEntry(alias, key, password.toCharArray(), chain);
    writeKeyStore(alias + ".p12", store);
    StringBuilder certificates = new StringBuilder();
    for (Certificate certificate : chain) {
      certificates.append(toPem("CERTIFICATE", certificate.getEncoded()));
    }
    Files.writeString(folder.resolve(alias + ".pem"), certificates);
    Files.writeString(folder.resolve(alias + ".key"), toPem("PRIVATE KEY", key.getEncoded()));
  }

  private void writeTrustStore(String file, Certificate authority)
      throws IOException, GeneralSecurityException {
    KeyStore store = emptyKeyStore();
    store.setCertificateEntry("authority", authority);
    writeKeyStore(file, store);
  }

  private static KeyStore emptyKeyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private void writeKeyStore(String file, KeyStore store)
      throws IOException, GeneralSecurityException {
    try (OutputStream out = Files.newOutputStream(folder.resolve(file))) {
      store.store(out, password.toCharArray());
    }
  }

  private static String toPem(String type, byte[] content) {
    String text = Base64.getMimeEncoder(64, "\n".getBytes(US_ASCII)).encodeToString(content);
    return "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n";
  }
}
