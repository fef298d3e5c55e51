// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Signals;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A child process that never outlives this JVM, even if the JVM is killed. A small shell watches
 * it: it reads from a pipe that only this JVM has open, and kills the child when the pipe ends.
 * Signals of the terminal reach neither. On Windows, a {@link JvmWatchdog} replaces the shell.
 *
 * <p>Both run {@linkplain #prefixWithSetsid in a session of their own}. Otherwise clients that
 * retry can slow the restart of their server from seconds to minutes.
 *
 * <p>Commands that replace themselves by {@code exec} keep their pid and are covered; commands that
 * fork are not. Thread-safe.
 */
public final class ServerProcess implements AutoCloseable {

  /** The interval of the checks in {@link #awaitReady}. */
  private static final Duration READINESS_POLL_INTERVAL = Duration.ofMillis(25);

  private static final int LOG_TAIL_LINES = 60;

  private static final String SETSID_EXECUTABLE = "/usr/bin/setsid";

  /**
   * The script of the watchdog shell, which starts the server and kills it once this JVM has ended.
   * The shell only kills its own child, so it never hits a reused pid.
   */
  private static final String KILL_ON_JVM_EXIT_SCRIPT =
      """
      trap '' INT TERM HUP
      log=$1
      shift
      exec 3<&0
      "$@" </dev/null >"$log" 2>&1 3<&- &
      server=$!
      (while read -r ignored; do :; done <&3; kill -9 "$server") >/dev/null 2>&1 &
      watcher=$!
      exec 3<&-
      echo "$server"
      wait "$server"
      status=$?
      kill -9 "$watcher"
      exit "$status"
      """;

  private final String name;
  private final Path folder;
  private final Supplier<List<String>> command;
  private final Map<String, String> environment;
  private @Nullable Process watchdog;
  private @Nullable ProcessHandle server;
  private boolean closed;

  /**
   * Prepares a process; {@link #start} runs it.
   *
   * @param folder its working folder, with its output in {@code <name>.log}
   * @param command asked for each start
   * @param environment the whole environment: only the system folders of Windows are inherited
   */
  ServerProcess(
      String name, Path folder, Supplier<List<String>> command, Map<String, String> environment) {
    this.name = name;
    this.folder = folder;
    this.command = command;
    this.environment = Map.copyOf(environment);
  }

  /**
   * The command that runs this one in a new session; unchanged without {@code setsid}. With
   * autogroups, Linux divides processor time among sessions before threads, so a process with few
   * threads is not starved by tests with many.
   */
  public static List<String> prefixWithSetsid(List<String> command) {
    List<String> words = new ArrayList<>(command);
    if (HostSystem.IS_LINUX && Files.isExecutable(Path.of(SETSID_EXECUTABLE))) {
      words.addFirst(SETSID_EXECUTABLE);
    }
    return words;
  }

  /** Starts the command with an empty log file, without waiting until it is ready. */
  public synchronized void start() {
    if (closed || isAlive()) {
      throw new IllegalStateException(name + (closed ? " is closed" : " runs already"));
    }
    List<String> guarded =
        new ArrayList<>(
            HostSystem.IS_WINDOWS
                ? JvmWatchdog.command()
                : List.of("/bin/sh", "-c", KILL_ON_JVM_EXIT_SCRIPT, name));
    guarded.add(logFile().toString());
    guarded.addAll(command.get());
    ProcessBuilder builder =
        new ProcessBuilder(prefixWithSetsid(guarded)).directory(folder.toFile());
    builder.environment().keySet().removeIf(variable -> !isNeededByWindows(variable));
    builder.environment().putAll(environment);
    builder.redirectError(ProcessBuilder.Redirect.DISCARD);
    try {
      Files.write(logFile(), new byte[0]);
      Process started = builder.start();
      watchdog = started;
      server = readServerHandle(started.inputReader(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot start " + name + " in " + folder + ": " + e.getMessage(), e);
    }
  }

  private static boolean isNeededByWindows(String variable) {
    return HostSystem.IS_WINDOWS && variable.matches("(?i)SystemRoot|SystemDrive|windir|TEMP|TMP");
  }

  /**
   * Reads the server's pid from the watchdog. Returns null if the server has ended already; {@link
   * #awaitReady} then reports the reason.
   */
  private static @Nullable ProcessHandle readServerHandle(BufferedReader watchdogOutput)
      throws IOException {
    String pid = watchdogOutput.readLine();
    return pid == null ? null : ProcessHandle.of(Long.parseLong(pid)).orElse(null);
  }

  /**
   * Returns when the condition is true.
   *
   * @throws IllegalStateException with the end of the log, if the process ends or the time is over;
   *     the process is killed then
   */
  public void awaitReady(BooleanSupplier ready, Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    while (!ready.getAsBoolean()) {
      if (awaitExit(READINESS_POLL_INTERVAL)) {
        throw new IllegalStateException(name + " ended before it was ready.\n" + logTail());
      }
      if (System.nanoTime() - end > 0) {
        kill();
        throw new IllegalStateException(
            name + " was not ready within " + timeout.toSeconds() + " s.\n" + logTail());
      }
    }
  }

  /**
   * Waits for the end of a command that is not a server, and returns its output.
   *
   * @throws IllegalStateException if it fails, or does not end in time: it is killed then
   */
  public String awaitSuccessAndGetOutput(Duration timeout) {
    if (!awaitExit(timeout)) {
      kill();
      throw new IllegalStateException(
          name + " did not end within " + timeout.toSeconds() + " s.\n" + logTail());
    }
    Process ended = currentWatchdog();
    if (ended == null || ended.exitValue() != 0) {
      throw new IllegalStateException(name + " failed.\n" + logTail());
    }
    return logText();
  }

  private boolean awaitExit(Duration timeout) {
    Process current = currentWatchdog();
    try {
      return current == null || current.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      kill();
      throw new IllegalStateException("Interrupted while waiting for " + name, e);
    }
  }

  private synchronized @Nullable Process currentWatchdog() {
    return watchdog;
  }

  /**
   * Kills the process and its descendants, and returns when they have ended; does nothing if it is
   * not running.
   */
  public synchronized void kill() {
    Process current = watchdog;
    if (current == null) {
      return;
    }
    if (server != null) {
      List<ProcessHandle> family = serverDescendants();
      server.destroyForcibly();
      family.forEach(ServerProcess::killAndAwaitExit);
    }
    if (!awaitExitUninterruptibly(current)) {
      throw new IllegalStateException(
          "%s (pid %d) is still there %d s after SIGKILL"
              .formatted(name, pid(), Patience.limit().toSeconds()));
    }
    watchdog = null;
    server = null;
  }

  /** The descendants of the server: PostgreSQL has a process for each client. */
  private List<ProcessHandle> serverDescendants() {
    return server == null ? List.of() : server.descendants().toList();
  }

  /**
   * Kills a process and waits for its end, because a process that is still ending has the data
   * folder and the port open.
   */
  private static void killAndAwaitExit(ProcessHandle process) {
    process.destroyForcibly();
    process
        .onExit()
        .completeOnTimeout(process, Patience.limit().toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  private static boolean awaitExitUninterruptibly(Process process) {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return process.waitFor(Patience.limit().toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Pauses the process, then its descendants: SIGSTOP. */
  public synchronized void pause() {
    requireSignalSent(Signals.stop(runningPid()), "stopped");
    serverDescendants().forEach(child -> Signals.stop(child.pid()));
  }

  /** Resumes the descendants, then the process: SIGCONT. */
  public synchronized void resume() {
    serverDescendants().forEach(child -> Signals.resume(child.pid()));
    requireSignalSent(Signals.resume(runningPid()), "resumed");
  }

  private long runningPid() {
    if (!isAlive()) {
      throw new IllegalStateException(name + " does not run");
    }
    return pid();
  }

  private void requireSignalSent(boolean wasSent, String intendedState) {
    if (!wasSent) {
      throw new IllegalStateException(name + " could not be " + intendedState + ": it has ended");
    }
  }

  public synchronized boolean isAlive() {
    return watchdog != null && watchdog.isAlive();
  }

  /** Returns the pid of the server itself, not that of the watchdog that started it. */
  public synchronized long pid() {
    if (server == null) {
      throw new IllegalStateException(name + " does not run");
    }
    return server.pid();
  }

  /** Returns the file with the standard output and error of the process since its last start. */
  Path logFile() {
    return folder.resolve(name + ".log");
  }

  /** Whether the process has printed this text since its last start. */
  public boolean hasLogged(String text) {
    return logText().contains(text);
  }

  private String logTail() {
    List<String> lines = logText().lines().toList();
    List<String> tail = lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size());
    return "The end of its log:\n" + String.join("\n", tail);
  }

  private String logText() {
    try {
      return new String(Files.readAllBytes(logFile()), StandardCharsets.UTF_8)
          .replace(System.lineSeparator(), "\n");
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read the log of " + name + ", " + logFile(), e);
    }
  }

  /** Kills the process permanently: no {@link #start} after this. */
  @Override
  public synchronized void close() {
    closed = true;
    kill();
  }
}
