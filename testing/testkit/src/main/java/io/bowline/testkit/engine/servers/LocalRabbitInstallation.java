// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An installed RabbitMQ.
 *
 * @param version of the server, such as {@code 4.0.5}
 */
public record LocalRabbitInstallation(ServerFileSystemRoot root, String version) {
  private static final String SERVER_EXECUTABLE = "usr/lib/rabbitmq/bin/rabbitmq-server";
  private static final String VERSIONS_FOLDER = "usr/lib/rabbitmq/lib";
  private static final String VERSION_PREFIX = "rabbitmq_server-";

  /** The newest RabbitMQ: installed by {@code scripts/rabbitmq-4}, or by the package manager. */
  public static Optional<LocalRabbitInstallation> newest() {
    return inFolder(rabbit4InstallFolder()).or(LocalRabbitInstallation::findSystemPackage);
  }

  /** The RabbitMQ installed on this machine by its package manager. */
  public static Optional<LocalRabbitInstallation> findSystemPackage() {
    return findUnder(ServerFileSystemRoot.HOST_FILE_SYSTEM);
  }

  /** The RabbitMQ in a folder created by {@code scripts/rabbitmq-4}, if this user can run it. */
  public static Optional<LocalRabbitInstallation> inFolder(Path folder) {
    return ServerFileSystemRoot.inFolder(folder, "rabbitmq-version")
        .flatMap(LocalRabbitInstallation::findUnder);
  }

  /** The error for a machine without RabbitMQ. */
  public static RuntimeException notInstalledError() {
    return MissingServerPolicy.failOrSkipException(
        "RabbitMQ", "scripts/rabbitmq-4 or scripts/rabbitmq-3");
  }

  /** The folder that {@code scripts/rabbitmq-4} creates. */
  public static Path rabbit4InstallFolder() {
    String chosen = System.getenv("BOWLINE_RABBITMQ4");
    if (chosen != null && !chosen.isEmpty()) {
      return Path.of(chosen).toAbsolutePath();
    }
    return ServerJarUnpacker.userCacheFolder().resolve("rabbitmq-4").toAbsolutePath();
  }

  private static Optional<LocalRabbitInstallation> findUnder(ServerFileSystemRoot root) {
    Path versions = root.path().resolve(VERSIONS_FOLDER);
    if (!Files.isExecutable(root.path().resolve(SERVER_EXECUTABLE))
        || !Files.isDirectory(versions)) {
      return Optional.empty();
    }
    try (Stream<Path> folders = Files.list(versions)) {
      return folders
          .map(folder -> folder.getFileName().toString())
          .filter(name -> name.startsWith(VERSION_PREFIX))
          .map(name -> new LocalRabbitInstallation(root, name.substring(VERSION_PREFIX.length())))
          .findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot list " + versions, e);
    }
  }
}
