// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.tls;

import io.bowline.testkit.engine.servers.FolderDeleter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The folders of certificates: one that a checkout keeps, since keytool needs up to a minute on a
 * busy machine, and a copy for each JVM, which a broker with another user can read. Concurrent JVMs
 * wait for the first one.
 */
final class TestCertificateCache {
  /** The file with the password of the stores. */
  static final String PASSWORD_FILE = "password";

  /** How long certificates are kept: much shorter than their validity of 30 days. */
  private static final Duration MAX_CACHE_AGE = Duration.ofDays(7);

  /**
   * The name of the folder with the cached certificates. Increase its number when the output of
   * {@link TestCertificateGenerator} changes.
   */
  private static final String CACHE_FOLDER_NAME = "test-certificates-1";

  private TestCertificateCache() {}

  /** Creates certificates, or copies cached ones, in a folder that is deleted when the JVM ends. */
  static TestCertificates createForThisJvm() {
    try {
      Path folder = Files.createTempDirectory("bowline-certificates-");
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> deleteOrWarn(folder), "bowline-certificates"));
      // A broker that runs as another user reads here.
      folder.toFile().setExecutable(true, false);
      folder.toFile().setReadable(true, false);
      Optional<Path> root = Optional.ofNullable(System.getProperty("bowline.root")).map(Path::of);
      if (root.isPresent()) {
        copyFromCache(root.get().resolve("target"), folder);
      } else {
        TestCertificateGenerator.makeIn(folder);
      }
      return new TestCertificates(folder, Files.readString(folder.resolve(PASSWORD_FILE)));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("Creating certificates for tests", e);
    }
  }

  /**
   * Copies the certificates that are kept in a folder; creates them first if they are missing or
   * old.
   */
  static void copyFromCache(Path cacheParentFolder, Path to)
      throws IOException, GeneralSecurityException {
    Files.createDirectories(cacheParentFolder);
    Path kept = cacheParentFolder.resolve(CACHE_FOLDER_NAME);
    try (FileChannel file =
            FileChannel.open(
                cacheParentFolder.resolve(CACHE_FOLDER_NAME + ".lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock lock = file.lock()) {
      if (!lock.isValid() || !isFresh(kept)) {
        FolderDeleter.delete(kept);
        Path made = Files.createTempDirectory(cacheParentFolder, CACHE_FOLDER_NAME + "-");
        TestCertificateGenerator.makeIn(made);
        // The move is atomic, so a JVM that is killed meanwhile leaves nothing under this name.
        Files.move(made, kept, StandardCopyOption.ATOMIC_MOVE);
      }
      copyFiles(kept, to);
    }
  }

  private static boolean isFresh(Path cacheFolder) throws IOException {
    Path last = cacheFolder.resolve(PASSWORD_FILE);
    return Files.exists(last)
        && Files.getLastModifiedTime(last).toInstant().isAfter(Instant.now().minus(MAX_CACHE_AGE));
  }

  private static void copyFiles(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path each : files.toList()) {
        Files.copy(each, to.resolve(each.getFileName()));
      }
    }
  }

  private static void deleteOrWarn(Path folder) {
    try {
      FolderDeleter.delete(folder);
    } catch (UncheckedIOException e) {
      System.err.println("[bowline] cannot remove " + folder + ": " + e);
    }
  }
}
