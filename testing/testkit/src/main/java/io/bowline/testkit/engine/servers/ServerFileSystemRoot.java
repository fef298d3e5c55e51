// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where the programs of a server are: on this machine, or in a Debian folder created by {@code
 * scripts/debian-folder}, which is entered by chroot.
 *
 * @param path the folder that the server sees as {@code /}
 */
public record ServerFileSystemRoot(Path path) {
  public static final ServerFileSystemRoot HOST_FILE_SYSTEM =
      new ServerFileSystemRoot(Path.of("/"));

  /**
   * Returns the given folder with a Debian installation as a chroot for servers, if it is complete
   * and this user can run its programs.
   *
   * @param completionFileName the file that the script writes last
   */
  public static Optional<ServerFileSystemRoot> inFolder(Path folder, String completionFileName) {
    boolean usable =
        "root".equals(System.getProperty("user.name"))
            && Files.isRegularFile(folder.resolve(completionFileName))
            && ensureProcMounted(folder);
    return usable ? Optional.of(new ServerFileSystemRoot(folder)) : Optional.empty();
  }

  /**
   * The folder that {@code scripts/<server>} has made, if the environment variable {@code
   * BOWLINE_<SERVER>} names it.
   *
   * @throws IllegalStateException if it cannot be used
   */
  public static Optional<ServerFileSystemRoot> fromEnvironment(String server) {
    String variable = "BOWLINE_" + server.toUpperCase(Locale.ROOT);
    String folder = System.getenv(variable);
    if (folder == null || folder.isEmpty()) {
      return Optional.empty();
    }
    Optional<ServerFileSystemRoot> root =
        inFolder(Path.of(folder).toAbsolutePath(), server + "-version");
    if (root.isEmpty()) {
      throw new IllegalStateException(
          "%s is %s, which is not a folder made by scripts/%s, or the user is not root"
              .formatted(variable, folder, server));
    }
    return root;
  }

  /**
   * Prefixes a command with chroot, unless the server is installed on the host itself. The program
   * keeps the process id, since chroot runs it by exec.
   */
  public List<String> withChrootIfNeeded(List<String> program) {
    return isHostFileSystem()
        ? program
        : Stream.concat(Stream.of("chroot", path.toString()), program.stream()).toList();
  }

  /** A path as the server sees it. */
  public Path toPathInsideChroot(Path hostPath) {
    return isHostFileSystem() ? hostPath : HOST_FILE_SYSTEM.path.resolve(path.relativize(hostPath));
  }

  /** A new folder that the server can see, for its configuration and data. */
  public ServerWorkspace newFolder(String server) {
    return isHostFileSystem()
        ? ServerWorkspace.create(server)
        : ServerWorkspace.createIn(path.resolve("srv"), server);
  }

  private boolean isHostFileSystem() {
    return equals(HOST_FILE_SYSTEM);
  }

  /**
   * Makes sure that /proc is mounted, without which servers fail to start; a reboot removes the
   * script's mount.
   */
  private static boolean ensureProcMounted(Path folder) {
    Path proc = folder.resolve("proc");
    if (Files.exists(proc.resolve("self"))) {
      return true;
    }
    try {
      return new ProcessBuilder("mount", "-t", "proc", "proc", proc.toString())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException _) {
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
