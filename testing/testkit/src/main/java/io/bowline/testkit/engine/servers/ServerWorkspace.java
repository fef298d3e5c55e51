// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;

/**
 * The data and processes of one local server, which {@link #close} or the end of the JVM removes
 * together. Thread-safe.
 */
public final class ServerWorkspace implements AutoCloseable {
  /**
   * Environment variables for server processes: only the system's program path and a UTF-8 locale.
   */
  public static final Map<String, String> MINIMAL_ENVIRONMENT =
      Map.of("PATH", "/usr/bin:/bin:/usr/sbin:/sbin", "LANG", "C.UTF-8", "LC_ALL", "C.UTF-8");

  private static final Set<ServerWorkspace> OPEN_FOLDERS = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> List.copyOf(OPEN_FOLDERS).forEach(ServerWorkspace::close),
                "bowline-servers"));
  }

  private final Path path;
  private final Collection<ServerProcess> processes = new ConcurrentLinkedDeque<>();

  private ServerWorkspace(Path path) {
    this.path = path;
  }

  /** A new empty folder under the system's temporary folder. */
  public static ServerWorkspace create(String serverName) {
    return createIn(Path.of(System.getProperty("java.io.tmpdir")), serverName);
  }

  /**
   * A new empty folder below the given one, for a server that only sees a part of the file system.
   */
  static ServerWorkspace createIn(Path parent, String serverName) {
    try {
      ServerWorkspace folder =
          new ServerWorkspace(Files.createTempDirectory(parent, "bowline-" + serverName + "-"));
      OPEN_FOLDERS.add(folder);
      return folder;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot make a folder for the data of " + serverName, e);
    }
  }

  public Path path() {
    return path;
  }

  /** Writes a file, replacing an existing one, and returns its path. */
  public Path write(String file, String content) {
    Path target = path.resolve(file);
    try {
      return Files.writeString(target, content);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot write " + target, e);
    }
  }

  /** Prepares a process in this folder with exactly this environment. */
  public ServerProcess newProcess(
      String name, List<String> command, Map<String, String> environment) {
    return newProcess(name, () -> command, environment);
  }

  /** Prepares a process whose command can differ from start to start. */
  public ServerProcess newProcess(
      String name, Supplier<List<String>> command, Map<String, String> environment) {
    ServerProcess process = new ServerProcess(name, path, command, environment);
    processes.add(process);
    return process;
  }

  /**
   * Runs a command in this folder, waits for its end, and returns its output, which is also in
   * {@code <name>.log}.
   *
   * @throws IllegalStateException if it fails or does not end in time, with its output
   */
  public String runAndGetOutput(String name, List<String> command, Duration timeout) {
    ServerProcess process = newProcess(name, command, MINIMAL_ENVIRONMENT);
    process.start();
    return process.awaitSuccessAndGetOutput(timeout);
  }

  /** Gives other users access to their own files in this folder. */
  public void allowTraversalByOtherUsers() throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx--x--x"));
  }

  /** Kills the processes and deletes the folder. Further calls have no effect. */
  @Override
  public synchronized void close() {
    processes.forEach(ServerProcess::close);
    FolderDeleter.delete(path);
    OPEN_FOLDERS.remove(this);
  }
}
