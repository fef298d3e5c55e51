// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.ServerFileSystemRoot;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs MySQL from a Debian chroot. {@link LocalMariaDb} starts it instead of MariaDB if the
 * environment names such a folder.
 */
final class LocalMySql {
  private static final String SERVER_EXECUTABLE = "/usr/sbin/mysqld";

  /**
   * The option that turns off InnoDB's syncing to disk, so that data survives a kill but not a
   * power failure.
   */
  private static final String NO_FSYNC_OPTION = "--innodb-flush-method=nosync";

  private LocalMySql() {}

  static LocalDatabase startDatabase(ServerFileSystemRoot root, String... settings) {
    ServerWorkspace folder = root.newFolder("mysql");
    return LocalDatabase.startIn(folder, port -> prepareFolder(folder, port, root, settings));
  }

  private static LocalDatabase.LaunchSpec prepareFolder(
      ServerWorkspace folder, int port, ServerFileSystemRoot root, String... settings) {
    String inside = root.toPathInsideChroot(folder.path()).toString();
    folder.runAndGetOutput(
        "install",
        root.withChrootIfNeeded(
            List.of(
                SERVER_EXECUTABLE,
                "--no-defaults",
                "--initialize-insecure",
                "--user=root",
                "--datadir=" + inside + "/data",
                "--tmpdir=" + inside,
                NO_FSYNC_OPTION)),
        Patience.limit());
    // Without name resolution, the account root@localhost does not match a client at 127.0.0.1.
    folder.write(
        "init.sql",
        """
        CREATE DATABASE IF NOT EXISTS bowline;
        CREATE USER IF NOT EXISTS root@'127.0.0.1';
        GRANT ALL ON *.* TO root@'127.0.0.1' WITH GRANT OPTION;
        """);
    String said =
        folder.runAndGetOutput(
            "version",
            root.withChrootIfNeeded(List.of(SERVER_EXECUTABLE, "--version")),
            Patience.limit());
    return new LocalDatabase.LaunchSpec(
        "MySQL " + said.replaceFirst("(?s).*Ver\\s+([\\d.]+).*", "$1"),
        "jdbc:mysql://127.0.0.1:%d/bowline?user=root&sslMode=DISABLED"
            + "&allowPublicKeyRetrieval=true",
        root.withChrootIfNeeded(serverCommand(inside, port, settings)),
        DatabaseReadinessProbe.MARIADB);
  }

  private static List<String> serverCommand(String folder, int port, String... settings) {
    List<String> words = new ArrayList<>();
    words.addAll(
        List.of(
            SERVER_EXECUTABLE,
            "--no-defaults",
            "--user=root",
            "--datadir=" + folder + "/data",
            "--tmpdir=" + folder,
            "--port=" + port,
            "--bind-address=127.0.0.1",
            "--socket=" + folder + "/s.sock",
            "--pid-file=" + folder + "/pid",
            "--init-file=" + folder + "/init.sql",
            "--mysqlx=OFF",
            "--secure-file-priv=NULL",
            "--skip-name-resolve",
            "--max-connections=200",
            "--innodb-buffer-pool-size=64M",
            "--sync-binlog=0",
            NO_FSYNC_OPTION));
    words.addAll(List.of(settings)); // added last, so that they override the defaults
    return words;
  }
}
