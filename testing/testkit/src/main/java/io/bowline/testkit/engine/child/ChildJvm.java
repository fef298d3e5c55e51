// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Signals;
import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Starts and controls a child JVM with the test's class path. The child's main class uses a {@link
 * ParentProcessChannel} to read its settings and to report, and ends when standard input ends.
 */
public final class ChildJvm {
  /** The line that a child prints when it is ready. */
  static final String READY_LINE = "joined";

  /** The prefix of the output lines in which a child reports its progress count. */
  static final String PROGRESS_PREFIX = "progress ";

  private static final int MAX_DIAGNOSTIC_LINES = 40;
  private static final List<String> JVM_OPTIONS = List.of("-Xmx192m", "-Dfile.encoding=UTF-8");

  private final Process process;
  private final Path argumentFile;
  private final DataOutputStream childStdin;
  private final Deque<String> diagnosticLines = new ArrayDeque<>();
  private final List<Thread> outputReaders = new ArrayList<>();
  private final CompletableFuture<Boolean> readySignal = new CompletableFuture<>();
  private volatile long reportedProgress;

  /** The settings of a child; their text form contains no secret. */
  public interface Settings {
    void write(DataOutputStream out) throws IOException;
  }

  private ChildJvm(Process process, Path argumentFile) {
    this.process = process;
    this.argumentFile = argumentFile;
    this.childStdin = new DataOutputStream(process.getOutputStream());
  }

  /**
   * Starts a child JVM that reports only its progress, and returns once it has reported that it is
   * ready.
   */
  public static ChildJvm start(Class<?> main, Settings settings) {
    return start(main, settings, _ -> false);
  }

  /**
   * Starts a child JVM, and returns once it has reported that it is ready.
   *
   * @param tryHandleLine receives each other output line, on another thread, and returns whether it
   *     recognized the line; unrecognized lines are shown after a failure
   */
  static ChildJvm start(Class<?> main, Settings settings, Predicate<String> tryHandleLine) {
    try {
      Path arguments = Files.createTempFile("bowline-member", ".args");
      JavaCommand java = JavaCommand.of(main).options(JVM_OPTIONS);
      ChildJvm child = new ChildJvm(new ProcessBuilder(java.toList(arguments)).start(), arguments);
      child.startOutputReader(
          child.process.getInputStream(), line -> child.onOutputLine(line, tryHandleLine));
      child.startOutputReader(child.process.getErrorStream(), child::addDiagnostic);
      // The child's standard input stays open: when it closes, the child knows that this JVM
      // has ended.
      settings.write(child.childStdin);
      child.childStdin.flush();
      child.awaitReady(settings);
      return child;
    } catch (IOException e) {
      throw new UncheckedIOException("Starting a process for " + settings, e);
    }
  }

  private void awaitReady(Settings settings) {
    boolean there = false;
    try {
      there =
          readySignal
              .completeOnTimeout(false, Patience.limit().toSeconds(), TimeUnit.SECONDS)
              .applyToEither(process.onExit().thenApply(_ -> false), yes -> yes)
              .get();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      addDiagnostic("waiting for it failed: " + e);
    }
    if (!there) {
      kill();
      String when =
          "it ended, or did not join within " + Patience.limit().toSeconds() + " s; it said:\n";
      throw new IllegalStateException("Starting " + settings + ": " + when + recentOutput());
    }
  }

  private void startOutputReader(InputStream stream, Consumer<String> listener) {
    Thread reader = new Thread(() -> readAll(stream, listener), "member-process-reader");
    reader.setDaemon(true);
    outputReaders.add(reader);
    reader.start();
  }

  private void readAll(InputStream stream, Consumer<String> listener) {
    try (BufferedReader lines = new BufferedReader(new InputStreamReader(stream, UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        listener.accept(line);
      }
    } catch (IOException e) {
      addDiagnostic("its output ended: " + e);
    }
  }

  /** Waits until all output of the ended process has been read. */
  private void awaitOutputRead() {
    try {
      for (Thread reader : outputReaders) {
        reader.join(TimeUnit.SECONDS.toMillis(5));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void onOutputLine(String line, Predicate<String> tryHandleLine) {
    if (line.equals(READY_LINE)) {
      readySignal.complete(true);
    } else if (line.startsWith(PROGRESS_PREFIX)) {
      reportedProgress = Long.parseLong(line.substring(PROGRESS_PREFIX.length()));
    } else if (!tryHandleLine.test(line)) {
      addDiagnostic(line);
    }
  }

  private void addDiagnostic(String line) {
    synchronized (diagnosticLines) {
      diagnosticLines.addLast(line);
      if (diagnosticLines.size() > MAX_DIAGNOSTIC_LINES) {
        diagnosticLines.removeFirst();
      }
    }
  }

  /** The child's last lines of standard error and of unrecognised output, for failure messages. */
  public String recentOutput() {
    synchronized (diagnosticLines) {
      return String.join("\n", diagnosticLines);
    }
  }

  public long pid() {
    return process.pid();
  }

  /**
   * The last progress count that the child reported, such as its number of handled messages; 0
   * before the first report.
   */
  public long reportedProgress() {
    return reportedProgress;
  }

  /**
   * Asks the child to shut down gracefully, and waits for that.
   *
   * @throws AssertionError if it fails, or has not ended within this time
   */
  public void stopGracefully(Duration timeout) {
    try {
      childStdin.write('l');
      childStdin.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Writing to process " + pid() + ", which said:\n" + recentOutput(), e);
    }
    if (!awaitExit(timeout.toMillis()) || exitStatus() != 0) {
      throw new AssertionError(
          "Process %d did not end in order within %s; it said:%n%s"
              .formatted(pid(), timeout, recentOutput()));
    }
    kill();
  }

  /** Waits until the child has ended by itself; false if it still runs after this time. */
  public boolean awaitExit(long timeoutMillis) {
    try {
      return process.waitFor(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** The child's exit status, once it has ended. */
  public int exitStatus() {
    return process.exitValue();
  }

  /** Pauses the child (SIGSTOP). */
  public void pause() {
    if (!Signals.stop(pid())) {
      throw new IllegalStateException("Process " + pid() + " has ended, so it cannot be stopped");
    }
  }

  /** Resumes the child (SIGCONT). */
  public void resume() {
    if (!Signals.resume(pid())) {
      throw new IllegalStateException("Process " + pid() + " ended while it was stopped");
    }
  }

  /**
   * Kills the child (SIGKILL), and returns when it has ended and its output was read. Uses its
   * handle, since {@link Process#destroyForcibly} discards unread output.
   */
  public void kill() {
    process.toHandle().destroyForcibly();
    process.onExit().join();
    awaitOutputRead();
    try {
      Files.deleteIfExists(argumentFile);
    } catch (IOException e) {
      addDiagnostic("its argument file stays: " + e);
    }
  }
}
