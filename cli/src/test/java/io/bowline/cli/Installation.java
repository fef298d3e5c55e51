// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.bowline.cli.Shell.Result;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The scripts of the command line's archive in a folder, and a user with an empty home. */
final class Installation {
  static final Path ROOT = Path.of(System.getProperty("bowline.root", ".."));

  final Path folder;
  final Path home;
  final Path jar;
  final Map<String, String> environment = new HashMap<>();
  private final List<String> sessions = new ArrayList<>();

  Installation(Path parent) throws IOException {
    folder = parent.toRealPath();
    home = Files.createDirectory(folder.resolve("my home"));
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    jar = folder.resolve("my bowline/lib/bowline.jar");
    for (String script : List.of("bin/bowline", "lib/make-aot-cache")) {
      writeScript("my bowline/" + script, Files.readString(ROOT.resolve("packaging/" + script)));
    }
    // The test decides whether there is a memory limit, and not the container in which it runs.
    writeScript(
        "tools/grep",
        """
        #!/bin/sh
        case $* in *cgroup*) test -e "$HOME/memory-limit"; exit ;; esac
        PATH=${PATH#*:} exec grep "$@"
        """);
    // At the lowest priority, the training would starve beside other tests.
    writeScript("tools/nice", "#!/bin/sh\nshift 2\nexec \"$@\"\n");
    environment.put("PATH", folder.resolve("tools") + ":" + System.getenv("PATH"));
    environment.put("HOME", home.toString());
  }

  void writeScript(String name, String text) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  Process start(String... args) throws IOException {
    List<String> words =
        new ArrayList<>(List.of("setsid", "sh", folder + "/my bowline/bin/bowline"));
    words.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(words);
    builder.environment().clear();
    builder.environment().putAll(environment);
    Process process = builder.start();
    sessions.add(Long.toString(process.pid()));
    return process;
  }

  /** Runs a command with little output, and waits for what it has started in the background. */
  Result run(String... args) throws IOException {
    Result result = finish(start(args));
    awaitBackground();
    return result;
  }

  static Result finish(Process process) throws IOException {
    process.getOutputStream().close();
    Patience.until("the command has ended", () -> !process.isAlive());
    return new Result(
        process.exitValue(),
        process.inputReader().readAllAsString(),
        process.errorReader().readAllAsString());
  }

  /** Waits for the processes that the commands have left in their sessions. */
  void awaitBackground() {
    Patience.until(
        "the background is idle",
        () -> ProcessHandle.allProcesses().noneMatch(this::runsInSession));
    sessions.clear();
  }

  private boolean runsInSession(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc/" + process.pid(), "stat"), ISO_8859_1);
      String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
      return fields.length > 3 && !fields[0].equals("Z") && sessions.contains(fields[3]);
    } catch (IOException _) {
      return false;
    }
  }

  List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(home)) {
      return all.filter(Files::isRegularFile).toList();
    }
  }
}
