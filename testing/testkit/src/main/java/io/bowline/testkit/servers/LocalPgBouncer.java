// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * PgBouncer in transaction mode, as a child process on a free loopback port. Its clients share the
 * sessions of the server: each transaction may run in another one.
 */
public final class LocalPgBouncer {
  private static final Path PROGRAM = Path.of("/usr/sbin/pgbouncer");

  /**
   * PgBouncer's configuration. It uses server sessions round-robin, so that a client which relies
   * on keeping one session soon fails.
   */
  private static final String CONFIG_FILE_TEMPLATE =
      """
      [databases]
      * = host=127.0.0.1 port=%d user=postgres
      [pgbouncer]
      listen_addr = 127.0.0.1
      listen_port = %d
      unix_socket_dir =
      auth_type = any
      pool_mode = transaction
      server_round_robin = 1
      max_client_conn = 500
      ignore_startup_parameters = extra_float_digits
      """;

  private LocalPgBouncer() {}

  /**
   * Starts a new pooler. Its JDBC address ends in {@code &prepareThreshold=0}, which versions
   * before 1.21 need. Closing it leaves the server running.
   *
   * @param postgres a running server of {@link LocalPostgres}
   * @param settings further ones, such as {@code "default_pool_size=2"}
   * @throws IllegalArgumentException if the server is another one
   * @throws IllegalStateException if PgBouncer is not installed, or does not serve clients in time
   */
  public static BrokerServer startNew(BrokerServer postgres, String... settings) {
    int target = LocalPostgres.endpoint(postgres).getPort();
    if (!Files.isExecutable(PROGRAM)) {
      throw MissingServerPolicy.failOrSkipException("PgBouncer", "scripts/databases");
    }
    ServerWorkspace folder = ServerWorkspace.create("pgbouncer");
    return LocalDatabase.startIn(folder, port -> prepareFolder(folder, port, target, settings));
  }

  private static LocalDatabase.LaunchSpec prepareFolder(
      ServerWorkspace folder, int port, int postgresPort, String... settings) {
    // PgBouncer refuses root.
    String user = LocalPostgres.isRunningAsRoot() ? "user = postgres\n" : "";
    Path file =
        folder.write(
            "pgbouncer.ini",
            CONFIG_FILE_TEMPLATE.formatted(postgresPort, port)
                + user
                + String.join("\n", settings)
                + "\n");
    return new LocalDatabase.LaunchSpec(
        "PgBouncer in transaction mode",
        "jdbc:postgresql://127.0.0.1:%d/postgres?user=postgres&prepareThreshold=0",
        List.of(PROGRAM.toString(), file.toString()),
        DatabaseReadinessProbe.POSTGRES);
  }
}
