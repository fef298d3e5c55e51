// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.tls;

import java.nio.file.Path;

/**
 * Keys and certificates for tests of TLS, in a temporary folder that is deleted with this JVM: an
 * authority, its certificate for a server at {@code localhost} and {@code 127.0.0.1}, the same one
 * expired a day ago, the same one of an authority that is not trusted, and a client's certificate
 * with the name {@value #CLIENT_NAME}. The server and the client each have one RSA key with 2048
 * bits; the authorities sign with ECDSA.
 *
 * <p>All stores are PKCS12 with the same random password. PEM files are UTF-8 text; their keys are
 * PKCS#8, unencrypted, and readable by every user of the machine, since brokers may run as another
 * user: use them for tests only. Immutable and thread-safe.
 */
public final class TestCertificates {
  /** The common name of the client's certificate. */
  public static final String CLIENT_NAME = "bowline-client";

  private final Path folder;
  private final String password;

  TestCertificates(Path folder, String password) {
    this.folder = folder;
    this.password = password;
  }

  private static final class LazyHolder {
    static final TestCertificates INSTANCE = TestCertificateGenerator.create();
  }

  /** The certificates of this JVM, which the first call creates. */
  public static TestCertificates get() {
    return LazyHolder.INSTANCE;
  }

  /**
   * A key with its certificate, in the formats of brokers and clients.
   *
   * @param keyStore PKCS12 with the key and the chain, with the {@link TestCertificates#password}
   * @param certificate PEM: the certificate, then its authority's
   * @param key PEM: the key, PKCS#8, unencrypted
   */
  public record Identity(Path keyStore, Path certificate, Path key) {}

  /** A valid server certificate. */
  public Identity server() {
    return identityNamed("server");
  }

  /** A server certificate that expired a day ago. */
  public Identity expired() {
    return identityNamed("expired");
  }

  /** A server certificate of an authority that is not trusted. */
  public Identity untrusted() {
    return identityNamed("untrusted");
  }

  /** A valid client certificate. */
  public Identity client() {
    return identityNamed("client");
  }

  /** The trusted authority's certificate, PEM. */
  public Path authority() {
    return folder.resolve("ca.pem");
  }

  /** A PKCS12 store that trusts only the authority. */
  public Path trustStore() {
    return folder.resolve("trust.p12");
  }

  /** A PKCS12 store that trusts only the other authority, and so not {@link #server}. */
  public Path otherTrustStore() {
    return folder.resolve("other-trust.p12");
  }

  /** The password of all stores and of the keys in them: 32 letters and digits. */
  public String password() {
    return password;
  }

  private Identity identityNamed(String name) {
    return new Identity(
        folder.resolve(name + ".p12"),
        folder.resolve(name + ".pem"),
        folder.resolve(name + ".key"));
  }

  /** Describes the certificates by their folder, and never shows the password. */
  @Override
  public String toString() {
    return "TestCertificates[" + folder + "]";
  }
}
