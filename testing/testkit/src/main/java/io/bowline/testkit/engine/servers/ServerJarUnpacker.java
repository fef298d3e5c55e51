// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * The artifact {@code bowline-server-<module>}: a jar that contains a server's jars as files, so
 * that tests can depend on it without having the server's classes. They are unpacked once into the
 * user's cache.
 */
final class ServerJarUnpacker {
  private static final String RESOURCE_FOLDER_FORMAT = "bowline-server/%s/";

  private ServerJarUnpacker() {}

  /**
   * Finds a server's artifact on the class path, unpacks the jars in it, and returns their paths
   * after the artifact's own. Empty if the artifact is not on the class path.
   */
  static Optional<List<Path>> findAndUnpackJars(String module) {
    String folder = RESOURCE_FOLDER_FORMAT.formatted(module);
    URL found = ServerJarUnpacker.class.getClassLoader().getResource(folder);
    if (found == null || !found.getProtocol().equals("jar")) {
      return Optional.empty();
    }
    try {
      Path artifact =
          Path.of(
              URI.create(((JarURLConnection) found.openConnection()).getJarFileURL().toString()));
      return Optional.of(unpackOnceAndListJars(artifact, folder, cacheFolder(module, artifact)));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot unpack the " + module + " server from " + found, e);
    }
  }

  /** Bowline's folder in the user's cache. */
  static Path userCacheFolder() {
    String caches = System.getenv("XDG_CACHE_HOME");
    return caches == null || caches.isEmpty()
        ? Path.of(System.getProperty("user.home"), ".cache", "bowline")
        : Path.of(caches, "bowline");
  }

  /** The folder for the unpacked jars, different for each build of the artifact. */
  private static Path cacheFolder(String module, Path artifact) throws IOException {
    String build =
        Long.toHexString(Files.getLastModifiedTime(artifact).toMillis())
            + "-"
            + Long.toHexString(Files.size(artifact));
    return userCacheFolder().resolve("servers").resolve(module + "-" + build);
  }

  private static List<Path> unpackOnceAndListJars(
      Path artifact, String folderInArtifact, Path target) throws IOException {
    List<Path> jars = new ArrayList<>(List.of(artifact));
    try (JarFile content = new JarFile(artifact.toFile())) {
      List<JarEntry> inside =
          content.stream()
              .filter(entry -> entry.getName().startsWith(folderInArtifact))
              .filter(entry -> entry.getName().endsWith(".jar"))
              .toList();
      if (!Files.isDirectory(target)) {
        unpackAtomically(content, inside, target);
      }
      inside.forEach(entry -> jars.add(target.resolve(fileNameOf(entry))));
    }
    return jars;
  }

  /** Unpacks atomically, also if several processes do so at the same time. */
  private static void unpackAtomically(JarFile artifactJar, List<JarEntry> nestedJars, Path target)
      throws IOException {
    Files.createDirectories(target.getParent());
    Path fresh = Files.createTempDirectory(target.getParent(), "new-");
    for (JarEntry entry : nestedJars) {
      try (var bytes = artifactJar.getInputStream(entry)) {
        Files.copy(bytes, fresh.resolve(fileNameOf(entry)));
      }
    }
    try {
      Files.move(fresh, target);
    } catch (FileAlreadyExistsException _) {
      FolderDeleter.delete(fresh);
    }
  }

  private static String fileNameOf(JarEntry entry) {
    return entry.getName().substring(entry.getName().lastIndexOf('/') + 1);
  }
}
