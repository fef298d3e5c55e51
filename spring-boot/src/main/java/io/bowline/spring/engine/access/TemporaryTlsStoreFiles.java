// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;

/**
 * Temporary PKCS12 copies of TLS stores. A transport reads its files again for each new connection,
 * so replacing the copies passes a renewed certificate on to it. Their password exists only in
 * memory. Thread-safe.
 */
final class TemporaryTlsStoreFiles {
  private static final Logger log = LoggerFactory.getLogger(TemporaryTlsStoreFiles.class);

  private final String password = UUID.randomUUID().toString();
  private final Map<Path, BiFunction<SslBundleContents, String, Path>> writersByFile =
      new HashMap<>();

  /**
   * Writes a copy, and returns the transport's properties for it.
   *
   * @param propertyPrefix the prefix of the properties for type and password
   * @param locationProperty the property for the path
   * @param writer writes the trusted certificates or the key, with a password
   */
  synchronized Map<String, String> writeTemporaryTlsStore(
      String propertyPrefix,
      String locationProperty,
      SslBundleContents stores,
      BiFunction<SslBundleContents, String, Path> writer) {
    Path file = writer.apply(stores, password);
    writersByFile.put(file, writer);
    return Map.of(
        locationProperty,
        file.toString(),
        propertyPrefix + ".type",
        "PKCS12",
        propertyPrefix + ".password",
        password);
  }

  /** Replaces the copies whenever Boot reloads this bundle. */
  void followBundleReloads(ApplicationContext context, String bundle) {
    context
        .getBean(SslBundles.class)
        .addBundleUpdateHandler(bundle, fresh -> replaceCopies(bundle, fresh));
  }

  private synchronized void replaceCopies(String bundleName, SslBundle reloadedBundle) {
    try {
      SslBundleContents stores =
          new SslBundleContents(reloadedBundle, "the SSL bundle " + bundleName);
      for (var copy : writersByFile.entrySet()) {
        Files.move(
            copy.getValue().apply(stores, password), copy.getKey(), StandardCopyOption.ATOMIC_MOVE);
      }
      log.info("New connections to the broker use the reloaded SSL bundle {}", bundleName);
    } catch (IOException | RuntimeException failure) { // a throw would skip Boot's other handlers
      log.warn(
          "The reloaded SSL bundle {} cannot be used, so the earlier one stays in use",
          bundleName,
          failure);
    }
  }

  synchronized void deleteTemporaryFiles() {
    for (Path file : writersByFile.keySet()) {
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        log.warn("The temporary store {} could not be deleted", file, e);
      }
    }
    writersByFile.clear();
  }
}
