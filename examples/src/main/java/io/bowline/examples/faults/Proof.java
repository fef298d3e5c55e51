// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.faults;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.examples.support.OwnJvm;
import io.bowline.testkit.servers.Signals;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A running {@code bowline prove}, as its operator sees it: by its processes and its files. */
final class Proof {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration MAX_WAIT_FOR_TRAFFIC = Duration.ofMinutes(5);

  /**
   * The entries in the ledger file of {@code bowline prove} that show that both senders and a
   * consumer work.
   */
  private static final Set<String> LEDGER_ENTRIES_SHOWING_TRAFFIC =
      Set.of(" sender-1 CONFIRMED ", " sender-2 CONFIRMED ", " HANDLED ");

  private final Process process;
  private final Path folder;
  private final Set<String> seenTrafficEntries = new HashSet<>();
  private long ledgerBytesRead;
  private long confirmedCount;

  Proof(String broker, String database, int rate, int batch, Path folder) throws IOException {
    this.folder = folder;
    this.process =
        OwnJvm.prepareBowline(
                "prove",
                broker,
                "--store=" + database,
                "--rate=" + rate,
                "--batch=" + batch,
                "--duration=6h",
                "--timeout=30s",
                "--patience=5m",
                "--out=" + folder)
            .inheritIO()
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(this::killWithChildren));
  }

  /**
   * The faults of the processes of {@code bowline prove}, which restarts a killed one by itself.
   */
  List<Fault> childProcessFaults() {
    return Stream.concat(
            Stream.of("sender-1", "sender-2", "member-1")
                .map(name ->
                    Fault.kill(
                        name,
                        () -> awaitChildProcess(name).ifPresent(ProcessHandle::destroyForcibly),
                        () -> {})),
            Stream.of("sender-2", "member-2")
                .map(name ->
                    Fault.freeze(
                        name,
                        () -> awaitChildProcess(name).ifPresent(child -> Signals.stop(child.pid())),
                        () ->
                            awaitChildProcess(name)
                                .ifPresent(child -> Signals.resume(child.pid())))))
        .toList();
  }

  /**
   * Finds a child process by name, and waits if it is being restarted; empty if the command has
   * ended.
   */
  private Optional<ProcessHandle> awaitChildProcess(String name) {
    do {
      Optional<ProcessHandle> found =
          process
              .children()
              .filter(child -> child.info().commandLine().orElse("").endsWith(" " + name))
              .findAny();
      if (found.isPresent()) {
        return found;
      }
    } while (waitWhileRunning(POLL_INTERVAL));
    return Optional.empty();
  }

  void appendNote(String text) throws IOException {
    Files.writeString(folder.resolve("notes.txt"), text + "\n", StandardOpenOption.APPEND);
  }

  /** Waits for this time, but returns false as soon as {@code bowline prove} has ended. */
  boolean waitWhileRunning(Duration time) {
    return process
        .onExit()
        .completeOnTimeout(process, time.toMillis(), TimeUnit.MILLISECONDS)
        .join()
        .isAlive();
  }

  /**
   * Waits until this many messages are confirmed, and each sender and a member work again, so that
   * the next fault meets traffic.
   *
   * @return false if the command has ended, or the traffic has stopped for good
   */
  boolean awaitTraffic(long minConfirmedMessages) throws IOException {
    do {
      readNewLedgerLines();
      seenTrafficEntries.clear();
      long since = System.nanoTime();
      while (!seenTrafficEntries.containsAll(LEDGER_ENTRIES_SHOWING_TRAFFIC)) {
        if (!waitWhileRunning(POLL_INTERVAL)
            || System.nanoTime() - since > MAX_WAIT_FOR_TRAFFIC.toNanos()) {
          return false;
        }
        readNewLedgerLines();
      }
    } while (confirmedCount < minConfirmedMessages);
    return true;
  }

  private void readNewLedgerLines() throws IOException {
    Path ledger = folder.resolve("ledger.txt");
    if (!Files.exists(ledger)) {
      return;
    }
    try (InputStream in = Files.newInputStream(ledger)) {
      in.skipNBytes(ledgerBytesRead);
      String added = new String(in.readAllBytes(), US_ASCII);
      String whole = added.substring(0, added.lastIndexOf('\n') + 1);
      ledgerBytesRead += whole.length();
      confirmedCount += whole.lines().filter(line -> line.contains(" CONFIRMED ")).count();
      LEDGER_ENTRIES_SHOWING_TRAFFIC.stream()
          .filter(whole::contains)
          .forEach(seenTrafficEntries::add);
    }
  }

  /** Ends the sending, waits for the report, and returns the exit status. */
  int stopAndAwaitExitStatus() {
    process.destroy();
    return process.onExit().join().exitValue();
  }

  /**
   * Kills {@code bowline prove} and its child processes. After Ctrl-C the servers are gone, so
   * nothing is left to check.
   */
  private void killWithChildren() {
    List<ProcessHandle> children = process.children().toList();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
  }
}
