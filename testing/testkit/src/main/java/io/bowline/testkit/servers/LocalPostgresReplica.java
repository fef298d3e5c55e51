// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.faults.FaultProxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/**
 * A streaming replica of a {@link LocalPostgres}, as a child process on a free loopback port. It
 * only reads until it is promoted. Replication is asynchronous, unless the primary's {@code
 * synchronous_standby_names} is {@code *}. Not thread-safe.
 */
public final class LocalPostgresReplica implements AutoCloseable {
  private final LocalDatabase server;
  private final FaultProxy replicationProxy;

  private LocalPostgresReplica(LocalDatabase server, FaultProxy replicationProxy) {
    this.server = server;
    this.replicationProxy = replicationProxy;
  }

  /**
   * Copies the data of a running server, and starts a replica on the copy.
   *
   * @throws IllegalArgumentException unless the server is one of {@link LocalPostgres}
   * @throws IllegalStateException if the copy fails, or the replica does not serve clients in time
   */
  public static LocalPostgresReplica startNew(BrokerServer primary) {
    URI endpoint = LocalPostgres.endpoint(primary);
    FaultProxy replication = FaultProxy.to(endpoint.getHost(), endpoint.getPort());
    try {
      return new LocalPostgresReplica(
          LocalPostgres.startDatabase(data -> baseBackupCommand(replication.port(), data)),
          replication);
    } catch (RuntimeException failure) {
      replication.close();
      throw failure;
    }
  }

  private static List<String> baseBackupCommand(int port, Path data) {
    return List.of(
        executablePath("pg_basebackup"),
        "--pgdata=" + data,
        "--host=127.0.0.1",
        "--port=" + port,
        "--username=postgres",
        "--write-recovery-conf",
        "--checkpoint=fast",
        "--no-manifest",
        "--no-sync");
  }

  private static String executablePath(String name) {
    return LocalPostgres.installationFolder().resolve("bin").resolve(name).toString();
  }

  /** The replica's own server, with its address. */
  public BrokerServer server() {
    return server;
  }

  /**
   * The link to the primary. Freeze it to let the replica lag, so that a promotion loses commits.
   */
  public FaultProxy replication() {
    return replicationProxy;
  }

  /**
   * Makes the replica a primary, and returns once it accepts writes. The former primary is not
   * stopped.
   *
   * @throws IllegalStateException if it is promoted already, or not running
   */
  public void promote() {
    ServerWorkspace folder = server.folder();
    List<String> command =
        List.of(
            executablePath("pg_ctl"),
            "promote",
            "--pgdata=" + folder.path().resolve("data"),
            "--timeout=" + Patience.limit().toSeconds());
    folder.runAndGetOutput("promote", LocalPostgres.asServerUser(command), Patience.limit());
  }

  /** Ends the replica and deletes its data. The primary keeps running. */
  @Override
  public void close() {
    server.close();
    replicationProxy.close();
  }
}
