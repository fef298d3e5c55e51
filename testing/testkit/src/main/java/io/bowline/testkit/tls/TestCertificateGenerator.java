// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.tls;

import io.bowline.testkit.engine.servers.FolderDeleter;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.UUID;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** Creates keys and certificates, and writes the files for brokers and clients. */
final class TestCertificateGenerator {
  private static final Duration VALIDITY = Duration.ofDays(30);

  private final String password = UUID.randomUUID().toString().replace("-", "");
  private final Instant now = Instant.now();
  private final Path folder = Files.createTempDirectory("bowline-certificates-");

  private record Signed(PrivateKey key, X509Certificate certificate) {}

  private TestCertificateGenerator() throws IOException {}

  /** Creates the certificates in a folder that is deleted when the JVM ends. */
  static TestCertificates create() {
    try {
      return new TestCertificateGenerator().writeFiles();
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("Creating certificates for tests", e);
    }
  }

  private TestCertificates writeFiles() throws IOException, GeneralSecurityException {
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> FolderDeleter.delete(folder), "bowline-certificates"));
    // A broker that runs as another user reads here.
    folder.toFile().setExecutable(true, false);
    folder.toFile().setReadable(true, false);
    Instant end = now.plus(VALIDITY);
    // Few keys are RSA: each takes seconds in a JVM without the optimizing compiler.
    Signed authority = sign("Bowline test authority", generateKeys("EC", 256), null, end);
    Signed other = sign("Another authority", generateKeys("EC", 256), null, end);
    KeyPair server = generateKeys("RSA", 2048);
    writeIdentity("server", "localhost", server, authority, end);
    writeIdentity("untrusted", "localhost", server, other, end);
    writeIdentity("expired", "localhost", server, authority, now.minus(Duration.ofDays(1)));
    writeIdentity(
        "client", TestCertificates.CLIENT_NAME, generateKeys("RSA", 2048), authority, end);
    writePem("ca.pem", authority.certificate);
    writeTrustStore("trust.p12", authority.certificate);
    writeTrustStore("other-trust.p12", other.certificate);
    return new TestCertificates(folder, password);
  }

  private static KeyPair generateKeys(String algorithm, int bits) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    return generator.generateKeyPair();
  }

  /** Creates the certificate of these keys; without an issuer, that of an authority. */
  private Signed sign(String commonName, KeyPair keys, @Nullable Signed issuer, Instant end)
      throws IOException, GeneralSecurityException {
    X500Principal subject = new X500Principal("CN=" + commonName);
    var builder =
        new JcaX509v3CertificateBuilder(
            issuer == null ? subject : issuer.certificate.getSubjectX500Principal(),
            new BigInteger(63, new SecureRandom()),
            Date.from(now.minus(VALIDITY)),
            Date.from(end),
            subject,
            keys.getPublic());
    if (issuer == null) {
      builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
    } else if (commonName.equals("localhost")) {
      GeneralName[] names = {
        new GeneralName(GeneralName.dNSName, "localhost"),
        new GeneralName(GeneralName.iPAddress, "127.0.0.1")
      };
      builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
    }
    try {
      var signer =
          new JcaContentSignerBuilder("SHA256withECDSA")
              .build(issuer == null ? keys.getPrivate() : issuer.key);
      return new Signed(
          keys.getPrivate(),
          new JcaX509CertificateConverter().getCertificate(builder.build(signer)));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException(e);
    }
  }

  private void writeIdentity(
      String alias, String commonName, KeyPair keys, Signed issuer, Instant end)
      throws IOException, GeneralSecurityException {
    Signed own = sign(commonName, keys, issuer, end);
    KeyStore store = emptyKeyStore();
    Certificate[] chain = {own.certificate, issuer.certificate};
    store.setKeyEntry(alias, own.key, password.toCharArray(), chain);
    writeKeyStore(alias + ".p12", store);
    writePem(alias + ".pem", own.certificate, issuer.certificate);
    writePem(alias + ".key", new JcaPKCS8Generator(own.key, null));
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

  private void writePem(String file, Object... parts) throws IOException {
    try (var pem = new JcaPEMWriter(Files.newBufferedWriter(folder.resolve(file)))) {
      for (Object part : parts) {
        pem.writeObject(part);
      }
    }
  }
}
