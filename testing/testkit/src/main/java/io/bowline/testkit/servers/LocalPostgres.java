// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * PostgreSQL as a child process on a free loopback port, with its own data folder. {@link
 * BrokerServer#close} removes both. It needs about 50 MB and starts in a second.
 */
public final class LocalPostgres {
  private static final Path VERSIONS_FOLDER = Path.of("/usr/lib/postgresql");

  private LocalPostgres() {}

  /**
   * Starts a new server of the newest installed version, or of the one in the folder that the
   * environment variable {@code BOWLINE_POSTGRESQL} names, at {@code
   * jdbc:postgresql://127.0.0.1:<port>/postgres?user=postgres}. A commit does not wait for the
   * disk, so data survives a kill but not a power failure.
   *
   * @param settings further settings of the server, such as {@code "fsync=on"}
   * @throws IllegalStateException if PostgreSQL is not installed, or does not serve clients in time
   */
  public static BrokerServer startNew(String... settings) {
    return startDatabase(settings);
  }

  static LocalDatabase startDatabase(String... settings) {
    return startDatabase(data -> initdbCommand(installationFolder(), data), settings);
  }

  /** Starts a server whose data folder is filled by this command. */
  static LocalDatabase startDatabase(
      Function<Path, List<String>> dataFolderInitCommand, String... settings) {
    ServerWorkspace folder = ServerWorkspace.create("postgres");
    return LocalDatabase.startIn(
        folder, port -> prepareFolder(folder, port, dataFolderInitCommand, settings));
  }

  static Path installationFolder() {
    String chosen = System.getenv("BOWLINE_POSTGRESQL");
    if (chosen != null && !chosen.isEmpty()) {
      return Path.of(chosen).toAbsolutePath();
    }
    return findNewestInstallation()
        .orElseThrow(
            () -> MissingServerPolicy.failOrSkipException("PostgreSQL", "scripts/databases"));
  }

  /**
   * The host and port of a server.
   *
   * @throws IllegalArgumentException unless this class has started it
   */
  static URI endpoint(BrokerServer server) {
    if (!(server instanceof LocalServer) || !server.address().startsWith("jdbc:postgresql:")) {
      throw new IllegalArgumentException(
          "A server of LocalPostgres.startNew is needed, but this is: " + server.origin());
    }
    return URI.create(server.address().substring("jdbc:".length()));
  }

  private static LocalDatabase.LaunchSpec prepareFolder(
      ServerWorkspace folder,
      int port,
      Function<Path, List<String>> dataFolderInitCommand,
      String... settings) {
    Path installed = installationFolder();
    Path data = createDataFolder(folder);
    folder.runAndGetOutput(
        "initdb", asServerUser(dataFolderInitCommand.apply(data)), Patience.limit());
    return new LocalDatabase.LaunchSpec(
        "PostgreSQL " + installed.getFileName(),
        "jdbc:postgresql://127.0.0.1:%d/postgres?user=postgres",
        asServerUser(serverCommand(installed, data, port, settings)),
        DatabaseReadinessProbe.POSTGRES);
  }

  /** Finds the installation folder of the newest PostgreSQL version on this machine. */
  private static Optional<Path> findNewestInstallation() {
    if (!Files.isDirectory(VERSIONS_FOLDER)) {
      return Optional.empty();
    }
    try (Stream<Path> versions = Files.list(VERSIONS_FOLDER)) {
      return versions
          .filter(version -> Files.isExecutable(version.resolve("bin/postgres")))
          .max((one, other) -> Integer.compare(majorVersion(one), majorVersion(other)));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot list " + VERSIONS_FOLDER, e);
    }
  }

  private static int majorVersion(Path version) {
    String name = version.getFileName().toString();
    return name.matches("\\d+") ? Integer.parseInt(name) : 0;
  }

  /**
   * A data folder that belongs to the user who runs the server; that user can also access its
   * parent.
   */
  private static Path createDataFolder(ServerWorkspace folder) {
    Path data = folder.path().resolve("data");
    try {
      Files.createDirectory(
          data, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      if (isRunningAsRoot()) {
        folder.allowTraversalByOtherUsers();
        Files.setOwner(
            data,
            data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
      }
      return data;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot make a data folder of user postgres, " + data, e);
    }
  }

  static boolean isRunningAsRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  /**
   * Makes a command run as the user postgres if this JVM runs as root, because PostgreSQL refuses
   * to run as root.
   */
  static List<String> asServerUser(List<String> command) {
    List<String> words = new ArrayList<>();
    if (isRunningAsRoot()) {
      words.addAll(
          List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--"));
    }
    words.addAll(command);
    return words;
  }

  private static List<String> initdbCommand(Path installation, Path data) {
    return List.of(
        installation.resolve("bin/initdb").toString(),
        "-D",
        data.toString(),
        "-A",
        "trust",
        "-U",
        "postgres",
        "-E",
        "UTF8",
        "--no-sync");
  }

  private static List<String> serverCommand(
      Path installation, Path data, int port, String... settings) {
    List<String> words = new ArrayList<>();
    words.addAll(List.of(installation.resolve("bin/postgres").toString(), "-D", data.toString()));
    words.addAll(List.of("-p", "" + port));
    List<String> all = new ArrayList<>();
    all.add("listen_addresses=127.0.0.1");
    all.add("unix_socket_directories=");
    all.add("shared_buffers=32MB");
    all.add("fsync=off");
    all.add("max_connections=200");
    all.addAll(List.of(settings)); // added last, so that they override the defaults
    for (String setting : all) {
      words.addAll(List.of("-c", setting));
    }
    return words;
  }
}
