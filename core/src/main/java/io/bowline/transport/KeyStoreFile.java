// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.KeyStoreContents;
import io.bowline.engine.TextDecoder;
import java.io.ByteArrayInputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A file of keys or certificates for TLS. Immutable; prints without the password.
 *
 * @param property its name among the settings, for error messages
 * @param file its path
 * @param type {@code PKCS12}, {@code JKS} or {@code PEM}; a key in PEM is PKCS#8, unencrypted
 * @param password of the file and its key, a secret; empty for none
 */
public record KeyStoreFile(String property, String file, String type, String password) {
  private static final Pattern PEM_PRIVATE_KEY =
      Pattern.compile(
          "-----BEGIN ([A-Z ]*)PRIVATE KEY-----(.*?)-----END[A-Z ]+-----", Pattern.DOTALL);

  /**
   * The trust managers for the authorities in a file.
   *
   * @param authorities null for those of the JVM
   * @throws TransportException REFUSED if they cannot be read
   */
  public static TrustManagerFactory trusting(@Nullable KeyStoreFile authorities) {
    try {
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(authorities == null ? null : authorities.read());
      return factory;
    } catch (GeneralSecurityException e) {
      throw readFailure(authorities == null ? "the JVM's trust store" : authorities.toString(), e);
    }
  }

  /**
   * Reads the file.
   *
   * @throws TransportException REFUSED if it cannot be read, naming it
   */
  public KeyStore read() {
    try {
      byte[] bytes = KeyStoreContents.read(Path.of(file));
      boolean isPem = type.equalsIgnoreCase("PEM");
      Optional<String> defect =
          isPem ? KeyStoreContents.findExcessSize(bytes) : KeyStoreContents.findDefect(bytes);
      if (defect.isPresent()) {
        throw refusal(defect.get());
      }
      return isPem ? parsePemStore(TextDecoder.decode(bytes)) : loadBinaryStore(bytes);
    } catch (CharConversionException noText) {
      throw refusal(noText.getMessage() + ", or check the type");
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      String note =
          StrayCharacterHints.endsWithLineBreak(password)
              ? ", whose password ends with a line break"
              : "";
      throw readFailure(this + note, e);
    }
  }

  private TransportException refusal(String cause) {
    return new TransportException(Verdict.REFUSED, "Cannot read " + this + ": " + cause);
  }

  private static TransportException readFailure(String storeDescription, Exception cause) {
    String why = cause instanceof InvalidPathException ? "not a path" : cause.toString();
    return new TransportException(
        Verdict.REFUSED,
        "Cannot read "
            + storeDescription
            + ": "
            + why
            + "; check the path, the type and the password",
        cause);
  }

  private KeyStore loadBinaryStore(byte[] bytes) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(type);
    if (password.isEmpty()) {
      store.load(new ByteArrayInputStream(bytes), null); // finds unencrypted certificates
    }
    if (!password.isEmpty() || !isTrustStore(store)) {
      store.load(new ByteArrayInputStream(bytes), password.toCharArray());
    }
    return store;
  }

  private static boolean isTrustStore(KeyStore store) throws GeneralSecurityException {
    return store.size() > 0 && store.isCertificateEntry(store.aliases().nextElement());
  }

  private KeyStore parsePemStore(String text) throws IOException, GeneralSecurityException {
    Matcher block = PEM_PRIVATE_KEY.matcher(text);
    PrivateKey key = block.find() ? parsePrivateKey(block) : null;
    Certificate[] certificates =
        CertificateFactory.getInstance("X.509")
            .generateCertificates(new ByteArrayInputStream(block.replaceAll("").getBytes(UTF_8)))
            .toArray(Certificate[]::new);
    if (certificates.length == 0) {
      throw new IOException("No certificate data found");
    }
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    if (key != null) {
      store.setKeyEntry("key", key, password.toCharArray(), certificates);
    } else {
      for (int i = 0; i < certificates.length; i++) {
        store.setCertificateEntry("certificate-" + i, certificates[i]);
      }
    }
    return store;
  }

  private static PrivateKey parsePrivateKey(Matcher block) throws GeneralSecurityException {
    if (!block.group(1).isEmpty()) {
      throw new InvalidKeySpecException("a key must be PKCS#8, unencrypted");
    }
    byte[] bytes = Base64.getMimeDecoder().decode(block.group(2));
    for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(bytes));
      } catch (InvalidKeySpecException _) {
        // The key has another algorithm.
      }
    }
    throw new InvalidKeySpecException("the key is none of RSA, EC and EdDSA");
  }

  @Override
  public String toString() {
    return property + "=" + file + " (" + type + ")";
  }
}
