// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.HostSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Free ports for servers that this JVM starts, between 20000 and 30000. This is below the range
 * that systems use for outgoing connections, so that the port of a killed server stays free.
 *
 * <p>A port is returned once per JVM, and to no other JVM of the same user while this one is
 * running: each JVM locks the byte {@code port} of a common file in the temporary folder.
 * Thread-safe.
 */
public final class FreePorts {

  static final int FIRST_PORT = 20_000;
  static final int LAST_PORT = 30_000;

  private static boolean prefersUsualPorts;

  private FreePorts() {}

  /** Lets the brokers of this JVM listen where examples and clients look for them by default. */
  static synchronized void preferUsualPorts() {
    prefersUsualPorts = true;
  }

  /** Returns a broker's usual port if that is preferred and free, and otherwise any free port. */
  static synchronized int takeForClients(int usualPort) {
    return prefersUsualPorts && tryReserveBoth(usualPort, usualPort) ? usualPort : takeWithLower(0);
  }

  /** Returns this many different free ports. */
  public static List<Integer> take(int count) {
    List<Integer> taken = new ArrayList<>();
    while (taken.size() < count) {
      taken.add(takeWithLower(0));
    }
    return List.copyOf(taken);
  }

  /** Returns a free port, and reserves {@code port - lowerPortOffset} too: RocketMQ uses both. */
  public static synchronized int takeWithLower(int lowerPortOffset) {
    int range = LAST_PORT - FIRST_PORT - lowerPortOffset;
    int start = ThreadLocalRandom.current().nextInt(range);
    for (int tried = 0; tried < range; tried++) {
      int lower = FIRST_PORT + (start + tried) % range;
      if (tryReserveBoth(lower, lower + lowerPortOffset)) {
        return lower + lowerPortOffset;
      }
    }
    throw new IllegalStateException(
        "No free port found between %d and %d; what listens there?"
            .formatted(FIRST_PORT, LAST_PORT));
  }

  private static boolean tryReserveBoth(int lower, int upper) {
    if (!canBind(lower) || !canBind(upper) || !tryLockPort(lower)) {
      return false;
    }
    return lower == upper || tryLockPort(upper);
  }

  private static boolean canBind(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      // With this option, macOS would give us the port of a server that listens on all addresses.
      socket.setReuseAddress(HostSystem.IS_LINUX);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean tryLockPort(int port) {
    try {
      return PortLockFile.FILE.tryLock(port, 1, false) != null;
    } catch (OverlappingFileLockException _) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot lock port " + port + " in " + PortLockFile.PATH, e);
    }
  }

  /**
   * The lock file, which stays open for the life of the JVM: the system frees the locks when the
   * JVM ends, however it ends.
   */
  private static final class PortLockFile {
    static final Path PATH =
        Path.of(
            System.getProperty("java.io.tmpdir"),
            "bowline-ports-" + System.getProperty("user.name") + ".lock");
    static final FileChannel FILE = openLockFile();

    private static FileChannel openLockFile() {
      try {
        return FileChannel.open(PATH, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot open the file of taken ports, " + PATH, e);
      }
    }
  }
}
