// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;

/** The trusted certificates and the key of an SSL bundle, in the forms that transports read. */
final class SslBundleContents {
  private final String settingNameForErrors;
  private final List<Certificate> trustedCertificates = new ArrayList<>();
  private final List<Certificate> certificateChain = new ArrayList<>();
  private @Nullable Key privateKey;

  /**
   * Reads a bundle.
   *
   * @param settingNameForErrors the setting that it comes from, for errors
   */
  SslBundleContents(SslBundle bundle, String settingNameForErrors) {
    this.settingNameForErrors = settingNameForErrors;
    if (!bundle.getManagers().getClass().getSimpleName().equals("DefaultSslManagerBundle")) {
      throw tlsSettingsError(
          "it has key or trust managers of its own. Use a bundle of stores", null);
    }
    try {
      readTrustedCertificates(bundle.getStores().getTrustStore());
      readKey(bundle);
    } catch (GeneralSecurityException e) {
      throw tlsSettingsError("its stores cannot be read. Check their types and passwords", e);
    }
  }

  static SslBundle requireBundle(ApplicationContext context, String property, String name) {
    SslBundles bundles = context.getBeanProvider(SslBundles.class).getIfAvailable();
    if (bundles == null) {
      throw new IllegalStateException(
          "%s is %s, and there are no SSL bundles. Define it in spring.ssl.bundle"
              .formatted(property, name));
    }
    return bundles.getBundle(name);
  }

  /** The store that a property names: as Spring finds a resource, or else as a path. */
  static Resource requireStoreResource(
      ApplicationContext context, String property, String location) {
    Resource found = context.getResource(location);
    found = found.exists() ? found : new FileSystemResource(location);
    if (!found.exists()) {
      throw new IllegalStateException(
          "The store of %s does not exist. Write file:path or classpath:name".formatted(property));
    }
    return found;
  }

  private void readTrustedCertificates(@Nullable KeyStore store) throws GeneralSecurityException {
    if (store == null) {
      return;
    }
    for (String alias : Collections.list(store.aliases())) {
      Optional.ofNullable(store.getCertificate(alias)).ifPresent(trustedCertificates::add);
    }
    if (trustedCertificates.isEmpty()) { // otherwise the JVM's authorities would be trusted
      throw tlsSettingsError(
          "its trust store has no certificate. Check its file and password", null);
    }
  }

  private void readKey(SslBundle bundle) throws GeneralSecurityException {
    KeyStore store = bundle.getStores().getKeyStore();
    if (store == null) {
      return;
    }
    String asked = bundle.getKey().getAlias();
    List<String> aliases = new ArrayList<>();
    for (String alias : asked == null ? Collections.list(store.aliases()) : List.of(asked)) {
      if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
        aliases.add(alias);
      }
    }
    if (aliases.isEmpty() && asked == null) {
      return; // Java's own key manager also accepts a store without a key
    }
    if (aliases.size() != 1) {
      throw tlsSettingsError("it does not name one key. Use a bundle whose key.alias does", null);
    }
    String password =
        Optional.ofNullable(bundle.getKey().getPassword())
            .or(() -> Optional.ofNullable(bundle.getStores().getKeyStorePassword()))
            .orElse("");
    Key found = store.getKey(aliases.getFirst(), password.toCharArray());
    if (found.getEncoded() == null) {
      throw tlsSettingsError(
          "its key cannot leave its store. Use a key in a PEM or PKCS12 file", null);
    }
    privateKey = found;
    certificateChain.addAll(List.of(store.getCertificateChain(aliases.getFirst())));
  }

  /**
   * Whether the SSL bundle has trusted certificates. Without any, the JVM's authorities are
   * trusted.
   */
  boolean hasTrustedCertificates() {
    return !trustedCertificates.isEmpty();
  }

  boolean hasKey() {
    return privateKey != null;
  }

  String trustedPem() {
    return toPem(trustedCertificates);
  }

  String chainPem() {
    return toPem(certificateChain);
  }

  /** The private key in PEM form, which is a secret; empty if there is no key. */
  String keyPem() {
    return privateKey == null ? "" : toPem("PRIVATE KEY", privateKey.getEncoded());
  }

  private String toPem(List<Certificate> certificates) {
    StringBuilder text = new StringBuilder();
    try {
      for (Certificate certificate : certificates) {
        text.append(toPem("CERTIFICATE", certificate.getEncoded()));
      }
    } catch (CertificateEncodingException e) {
      throw tlsSettingsError("a certificate cannot be encoded. Check its stores", e);
    }
    return text.toString();
  }

  private static String toPem(String kind, byte[] bytes) {
    return "-----BEGIN "
        + kind
        + "-----\n"
        + Base64.getMimeEncoder().encodeToString(bytes)
        + "\n-----END "
        + kind
        + "-----\n";
  }

  /** Writes the trusted certificates to a temporary PKCS12 file that only this user can read. */
  Path writeTemporaryTrustStore(String password) {
    return writeTemporaryStore(password, false);
  }

  /** Writes the key and its chain to a PKCS12 file, and returns its path. */
  Path writeTemporaryKeyStore(String password) {
    return writeTemporaryStore(password, true);
  }

  private Path writeTemporaryStore(String password, boolean isKeyStore) {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      if (isKeyStore) {
        store.setKeyEntry(
            "key",
            privateKey,
            password.toCharArray(),
            certificateChain.toArray(Certificate[]::new));
      } else {
        for (int i = 0; i < trustedCertificates.size(); i++) {
          store.setCertificateEntry("trusted-" + i, trustedCertificates.get(i));
        }
      }
      Path file = Files.createTempFile("bowline-", ".p12");
      file.toFile().deleteOnExit();
      try (OutputStream out = Files.newOutputStream(file)) {
        store.store(out, password.toCharArray());
      }
      return file;
    } catch (IOException | GeneralSecurityException e) {
      throw tlsSettingsError("no temporary copy can be written. Make java.io.tmpdir writable", e);
    }
  }

  private IllegalStateException tlsSettingsError(String why, @Nullable Throwable cause) {
    return new IllegalStateException(
        "Bowline cannot use the TLS settings of " + settingNameForErrors + ": " + why, cause);
  }
}
