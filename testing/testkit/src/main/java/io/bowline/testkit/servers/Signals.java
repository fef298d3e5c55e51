// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.HostSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Stops processes and resumes them (SIGSTOP, SIGCONT), for tests. On Windows, both throw {@link
 * UnsupportedOperationException}. Thread-safe.
 */
public final class Signals {
  private Signals() {}

  /**
   * Stops a process, and returns once none of its threads runs: on a busy machine some continue for
   * a while after the signal was sent.
   *
   * @return false if there is no such process
   */
  public static boolean stop(long pid) {
    if (!sendSignal("STOP", pid)) {
      return false;
    }
    Patience.until("process " + pid + " is stopped", () -> areAllThreadsSuspended(pid));
    return true;
  }

  /**
   * Resumes a process.
   *
   * @return false if there is no such process
   */
  public static boolean resume(long pid) {
    return sendSignal("CONT", pid);
  }

  private static boolean sendSignal(String signal, long pid) {
    if (HostSystem.IS_WINDOWS) {
      throw new UnsupportedOperationException(
          "Windows has no signal that pauses or resumes a process. Use a server in a container, or"
              + " freeze its connections with a FaultProxy");
    }
    String[] command = {"/bin/sh", "-c", "kill -" + signal + " \"$1\"", "signal", "" + pid};
    try {
      Process sent =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      return sent.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS) && sent.exitValue() == 0;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot send SIG" + signal + " to process " + pid, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while SIG" + signal + " was sent to " + pid, e);
    }
  }

  /**
   * Whether no thread of a process runs, by Linux's list of threads. On other systems the signal is
   * trusted.
   */
  private static boolean areAllThreadsSuspended(long pid) {
    try (DirectoryStream<Path> threads =
        Files.newDirectoryStream(Path.of("/proc/" + pid, "task"))) {
      for (Path thread : threads) {
        if (isRunning(thread)) {
          return false;
        }
      }
      return true;
    } catch (IOException _) {
      return true;
    }
  }

  /**
   * Whether a thread still runs. One that has just ended counts as stopped, and says nothing about
   * the others.
   */
  private static boolean isRunning(Path procTaskFolder) {
    try {
      String status = Files.readString(procTaskFolder.resolve("stat"));
      return "TtZX".indexOf(status.charAt(status.lastIndexOf(')') + 2)) < 0;
    } catch (IOException _) {
      return false;
    }
  }
}
