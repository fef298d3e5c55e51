// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.ServerFileSystemRoot;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * MariaDB as a child process on a free loopback port, with its own data folder. {@link
 * BrokerServer#close} removes both. It needs about 100 MB and starts in a second.
 */
public final class LocalMariaDb {
  private static final Path SERVER_EXECUTABLE = Path.of("/usr/sbin/mariadbd");

  private LocalMariaDb() {}

  /**
   * Starts a new server with an empty database, at {@code
   * jdbc:mariadb://127.0.0.1:<port>/bowline?user=root&sslMode=disable}. A commit does not wait for
   * the disk, so data survives a kill but not a power failure.
   *
   * @param settings further options of the server, such as {@code
   *     "--innodb-flush-log-at-trx-commit=1"}
   * @throws IllegalStateException if MariaDB is not installed, or does not serve clients in time
   */
  public static BrokerServer startNew(String... settings) {
    return startDatabase(settings);
  }

  static LocalDatabase startDatabase(String... settings) {
    Optional<ServerFileSystemRoot> mySql = ServerFileSystemRoot.fromEnvironment("mysql");
    if (mySql.isPresent()) {
      return LocalMySql.startDatabase(mySql.get(), settings);
    }
    ServerFileSystemRoot root =
        ServerFileSystemRoot.fromEnvironment("mariadb")
            .orElse(ServerFileSystemRoot.HOST_FILE_SYSTEM);
    if (root.equals(ServerFileSystemRoot.HOST_FILE_SYSTEM)
        && !Files.isExecutable(SERVER_EXECUTABLE)) {
      throw MissingServerPolicy.failOrSkipException("MariaDB", "scripts/databases");
    }
    ServerWorkspace folder = root.newFolder("mariadb");
    return LocalDatabase.startIn(folder, port -> prepareFolder(folder, port, root, settings));
  }

  private static LocalDatabase.LaunchSpec prepareFolder(
      ServerWorkspace folder, int port, ServerFileSystemRoot root, String... settings) {
    Path inside = root.toPathInsideChroot(folder.path());
    folder.runAndGetOutput(
        "install", root.withChrootIfNeeded(dataFolderInitCommand(inside)), Patience.limit());
    folder.write("init.sql", "CREATE DATABASE IF NOT EXISTS bowline;\n");
    return new LocalDatabase.LaunchSpec(
        "MariaDB " + readVersion(folder, root),
        "jdbc:mariadb://127.0.0.1:%d/bowline?user=root&sslMode=disable",
        root.withChrootIfNeeded(serverCommand(inside, port, settings)),
        DatabaseReadinessProbe.MARIADB);
  }

  /**
   * Runs the server with {@code --version}, and takes the number from a line such as {@code
   * mariadbd Ver 10.11.19-MariaDB-0+deb12u1 for …}.
   */
  private static String readVersion(ServerWorkspace folder, ServerFileSystemRoot root) {
    String said =
        folder.runAndGetOutput(
            "version",
            root.withChrootIfNeeded(List.of(SERVER_EXECUTABLE.toString(), "--version")),
            Patience.limit());
    return said.replaceFirst("(?s).*Ver\\s+([\\d.]+).*", "$1");
  }

  private static List<String> dataFolderInitCommand(Path folder) {
    List<String> words = new ArrayList<>();
    words.addAll(
        List.of(
            "/usr/bin/mariadb-install-db",
            "--no-defaults",
            "--datadir=" + folder.resolve("data"),
            // Each server has its own temporary folder, since a start deletes all temporary
            // tables there.
            "--tmpdir=" + folder,
            "--auth-root-authentication-method=normal",
            "--skip-test-db",
            "--skip-name-resolve"));
    words.addAll(userOptionIfRunAsRoot());
    return words;
  }

  private static List<String> serverCommand(Path folder, int port, String... settings) {
    List<String> words = new ArrayList<>();
    words.addAll(
        List.of(
            SERVER_EXECUTABLE.toString(),
            "--no-defaults",
            "--datadir=" + folder.resolve("data"),
            "--tmpdir=" + folder,
            "--port=" + port,
            "--bind-address=127.0.0.1",
            "--socket=" + folder.resolve("s.sock"),
            "--pid-file=" + folder.resolve("pid"),
            "--init-file=" + folder.resolve("init.sql"),
            "--skip-name-resolve",
            "--max-connections=200",
            "--innodb-buffer-pool-size=64M",
            "--innodb-flush-log-at-trx-commit=2"));
    words.addAll(userOptionIfRunAsRoot());
    words.addAll(List.of(settings)); // added last, so that they override the defaults
    return words;
  }

  private static List<String> userOptionIfRunAsRoot() {
    return "root".equals(System.getProperty("user.name")) ? List.of("--user=root") : List.of();
  }
}
