// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.ledger.ProofLedgerWriter;
import io.bowline.cli.text.Spans;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the sender and consumer processes of {@code bowline prove}, and restarts those that exit.
 * Confined to one thread.
 */
final class ChildProcessSupervisor {
  private static final Logger log = LoggerFactory.getLogger(ChildProcessSupervisor.class);

  private static final Duration MIN_RESTART_INTERVAL = Duration.ofSeconds(5);

  private final Class<?> mainClass;
  private final List<String> arguments;
  private final String runId;
  private final ProofOutputFolder folder;
  private final GuaranteeChecker ledgerChecker;
  private final List<ChildProcess> children = new ArrayList<>();
  private boolean sending = true;

  private record ChildProcess(ChildProcessRole role, Process process, long startedAtNanos) {}

  ChildProcessSupervisor(
      Class<?> mainClass,
      List<String> arguments,
      String runId,
      ProofOutputFolder folder,
      GuaranteeChecker ledgerChecker) {
    this.mainClass = mainClass;
    this.arguments = arguments;
    this.runId = runId;
    this.folder = folder;
    this.ledgerChecker = ledgerChecker;
  }

  void start(boolean areSenders, int count) throws IOException {
    for (int index = 0; index < count; index++) {
      children.add(startChild(new ChildProcessRole(runId, areSenders, index, 0)));
    }
  }

  private ChildProcess startChild(ChildProcessRole role) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    // Passes on this JVM's options, such as a trust store. Options from the environment may be
    // secret and are left out; the children inherit them anyway.
    String inherited = System.getenv("JDK_JAVA_OPTIONS") + System.getenv("JAVA_TOOL_OPTIONS");
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option ->
            option.matches("-D.*|-XX:(Tiered.*|\\+Use.*GC)")
                && !inherited.contains(option.replaceFirst("=.*", "=")))
        .forEach(builder.command()::add);
    builder
        .command()
        .addAll(
            List.of("-Xmx512m", "-XX:+ExitOnOutOfMemoryError", mainClass.getName(), role.name()));
    builder.command().addAll(0, commandPrefixToIgnoreCtrlC());
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process process =
        builder
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.logFile(role.name()).toFile()))
            .start();
    List<String> all = new ArrayList<>(arguments);
    all.add(1, role.toArgument());
    writeToStdin(
        process,
        out -> {
          out.writeInt(all.size());
          for (String argument : all) {
            out.writeUTF(argument);
          }
          if (!sending) {
            out.write(0);
          }
        });
    return new ChildProcess(role, process, System.nanoTime());
  }

  /**
   * Returns the command prefix that shields a child process from Ctrl-C. That signal reaches all
   * processes of a terminal, but the members must still finish the backlog. A session of its own
   * also gives a starting process its share of a busy processor.
   */
  private static List<String> commandPrefixToIgnoreCtrlC() {
    return Stream.of(
            List.of("/usr/bin/setsid"), List.of("/bin/sh", "-c", "trap '' INT; exec \"$@\"", "sh"))
        .filter(command -> Files.isExecutable(Path.of(command.getFirst())))
        .findFirst()
        .orElse(List.of());
  }

  private interface StdinWriter {
    void writeTo(DataOutputStream out) throws IOException;
  }

  private static void writeToStdin(Process process, StdinWriter input) {
    try {
      input.writeTo(new DataOutputStream(process.getOutputStream()));
      process.getOutputStream().flush();
    } catch (IOException ended) {
      log.debug("Process {} has ended", process.pid(), ended);
    }
  }

  boolean areReady() {
    return children.stream().allMatch(child -> ledgerChecker.isReady(child.role.name()));
  }

  /**
   * Restarts the child processes that have exited; throws if one could not start at all, or could
   * not write to the ledger file.
   */
  void restartEndedProcesses(Consumer<String> events) throws IOException {
    for (int at = 0; at < children.size(); at++) {
      ChildProcess child = children.get(at);
      if (child.process.isAlive()) {
        continue;
      }
      ledgerChecker.readNewEntries();
      String name = child.role.name();
      int status = child.process.exitValue();
      if (status == ProofLedgerWriter.UNWRITABLE_EXIT_STATUS) {
        throw new IOException(
            "%s could not write to %s. Free space on that disk, or choose another with --out"
                .formatted(name, folder.ledgerFile()));
      }
      if (!ledgerChecker.isReady(name)) {
        throw new IOException(
            "%s did not start (exit status %s): %s"
                .formatted(name, status, folder.errorOrLastLogLine(name)));
      }
      if (System.nanoTime() - child.startedAtNanos >= MIN_RESTART_INTERVAL.toNanos()) {
        events.accept("%s ended with exit status %s, and is restarted".formatted(name, status));
        ledgerChecker.onRestarted(name);
        children.set(
            at,
            startChild(
                new ChildProcessRole(
                    runId,
                    child.role.isSender(),
                    child.role.index(),
                    ledgerChecker.nextMessageNumber())));
      }
    }
  }

  /** Asks the senders to start no further messages. Sends in flight and the relays continue. */
  void endSending() {
    sending = false;
    children.forEach(child -> writeToStdin(child.process, out -> out.write(0)));
  }

  /**
   * Stops the selected child processes and waits for their exit; kills those that take too long.
   */
  void stopAndAwaitExit(Predicate<ChildProcessRole> roleFilter, Consumer<String> events) {
    List<ChildProcess> ending =
        children.stream().filter(child -> roleFilter.test(child.role)).toList();
    children.removeAll(ending);
    ending.forEach(child -> writeToStdin(child.process, DataOutputStream::close));
    long end = System.nanoTime() + ChildProcessRole.SHUTDOWN_TIMEOUT.toNanos();
    for (ChildProcess child : ending) {
      child
          .process
          .onExit()
          .completeOnTimeout(child.process, end - System.nanoTime(), TimeUnit.NANOSECONDS)
          .join();
      if (child.process.isAlive()) {
        events.accept(
            "%s did not end within %s, and is killed"
                .formatted(child.role.name(), Spans.shown(ChildProcessRole.SHUTDOWN_TIMEOUT)));
      }
      child.process.destroyForcibly().onExit().join();
    }
  }
}
