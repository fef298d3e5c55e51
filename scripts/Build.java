// SPDX-License-Identifier: Apache-2.0
import java.io.File;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Builds what a launcher needs, if that is missing or older than its sources. It runs in the root
 * of the repository, with one of two lists of arguments:
 *
 * <ul>
 *   <li>{@code FILE MODULE[,MODULE...] SOURCE...} builds the modules that make the file.
 *   <li>{@code --for demo|bowline COMMAND} builds the program for a launcher's first argument, and
 *       prints the options with which {@code java} starts it: quoted for a shell, or with {@code
 *       -Dcmd=true} as the name of an argument file.
 * </ul>
 *
 * <p>It is one class in ASCII: scripts/build keeps one class file, and Windows compiles it with the
 * system's encoding.
 */
final class Build {
  private static final boolean IS_WINDOWS = File.separatorChar == '\\';
  private static final Charset PATH_ENCODING =
      Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
  private static final Path ROOT = Path.of("").toAbsolutePath();
  private static final int LOG_TAIL_LINES = 60;

  /** A short run on few processors ends before the optimizing compiler pays. */
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

  private static final String SERVERS = "testing/servers/kafka,testing/servers/rocketmq";
  private static final String TRANSPORTS = "transport-kafka transport-rabbitmq transport-rocketmq";
  private static final String TEST_KIT = "testing/transport-memory testing/testkit testing/servers";

  public static void main(String[] arguments) throws InterruptedException {
    try {
      if (arguments.length < 2) {
        fail("Usage: scripts/build FILE MODULE[,MODULE...] SOURCE...");
      } else if (arguments[0].equals("--for")) {
        String command = arguments.length > 2 ? arguments[2] : "";
        String options =
            arguments[1].equals("demo") ? prepareDemo(command) : prepareBowline(command);
        System.out.write(("options: " + options + "\n").getBytes(PATH_ENCODING));
        System.out.flush();
      } else {
        build(arguments[0], arguments[1], Arrays.copyOfRange(arguments, 2, arguments.length));
      }
    } catch (IOException failure) {
      fail("The build needs Maven on the PATH, and must write to " + ROOT + ": " + failure);
    }
  }

  private static String prepareDemo(String command) throws IOException, InterruptedException {
    if (command.equals("spring-boot")) {
      String module = "examples/spring-boot";
      String sources = TRANSPORTS + " testing/transport-memory codecs stores/jdbc spring-boot ";
      Path jars = build(module + "/target/demo.classpath", module, (sources + module).split(" "));
      String main = "io.bowline.examples.spring.BeanShop";
      return exportOptions("spring", "-Dspring.profiles.active=demo", "-cp", classPath(jars), main);
    }
    String sources = TRANSPORTS + " " + TEST_KIT + " codecs stores examples";
    Path jars = build("examples/target/demo.classpath", "examples," + SERVERS, sources.split(" "));
    String main = "io.bowline.examples.demo.Demo";
    if (List.of("console", "move", "faults").contains(command)) {
      buildCommandLine();
      // The warnings of the services would hide the output.
      return exportOptions("operator", "-Dbowline.own.log=ERROR", "-cp", classPath(jars), main);
    }
    return exportOptions("demo", QUICK_START, "-cp", classPath(jars), main);
  }

  private static String prepareBowline(String command) throws IOException, InterruptedException {
    if (command.equals("broker") || command.equals("database")) {
      String file = "testing/testkit/target/run.classpath";
      Path jars = build(file, "testing/testkit," + SERVERS, TEST_KIT.split(" "));
      String main = "io.bowline.testkit.servers.ServerProgram";
      return exportOptions("server", QUICK_START, "-cp", classPath(jars), main);
    }
    return exportOptions("cli", QUICK_START, "-jar", buildCommandLine().toString());
  }

  private static Path buildCommandLine() throws IOException, InterruptedException {
    String sources = TRANSPORTS + " stores/jdbc stores/mongodb stores/redis cli";
    return build("cli/target/bowline.jar", "cli", sources.split(" "));
  }

  private static String classPath(Path jars) throws IOException {
    return jars.resolveSibling("classes") + File.pathSeparator + Files.readString(jars).strip();
  }

  private static String exportOptions(String program, String... options) throws IOException {
    List<String> words = new ArrayList<>(List.of("-XX:+UseSerialGC", "-Dbowline.root=" + ROOT));
    // Without these, the JVM warns of what RocketMQ's client does.
    words.add("--enable-native-access=ALL-UNNAMED");
    words.add("--sun-misc-unsafe-memory-access=allow");
    words.addAll(List.of(options));
    return Boolean.getBoolean("cmd") ? writeArgumentFile(program, words) : quoteForShell(words);
  }

  private static String quoteForShell(List<String> words) {
    StringBuilder text = new StringBuilder();
    for (String word : words) {
      text.append('\'').append(word.replace("'", "'\\''")).append("' ");
    }
    return text.toString();
  }

  /** Writes an argument file, since a class path is too long for a command line of Windows. */
  private static String writeArgumentFile(String program, List<String> words) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String word : words) {
      text.append('"').append(word.replace("\\", "\\\\").replace("\"", "\\\"")).append("\"\n");
    }
    byte[] content = text.toString().getBytes(PATH_ENCODING);
    Path file = Path.of("target", "launch", program + ".args");
    if (!Files.exists(file) || !Arrays.equals(content, Files.readAllBytes(file))) {
      Files.createDirectories(file.getParent());
      Path fresh = file.resolveSibling(ProcessHandle.current().pid() + ".args");
      Files.move(Files.write(fresh, content), file, StandardCopyOption.ATOMIC_MOVE);
    }
    return file.toString();
  }

  private static Path build(String fileName, String modules, String[] sources)
      throws IOException, InterruptedException {
    Path file = ROOT.resolve(fileName);
    if (isOutdated(file.toFile(), sources) || lacksServer(modules)) {
      runMaven(modules);
      file.toFile().createNewFile();
      Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
    }
    return file;
  }

  private static boolean isOutdated(File file, String[] sources) {
    List<String> all = new ArrayList<>(List.of("pom.xml", "bom", "core"));
    all.addAll(List.of(sources));
    for (String source : all) {
      if (hasSourceNewerThan(source, file.lastModified())) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasSourceNewerThan(String path, long builtAtMillis) {
    if (path.endsWith("/target") || path.endsWith("/src/test") || path.endsWith("/.git")) {
      return false;
    }
    File file = new File(path);
    String[] children = file.list();
    if (children == null) {
      boolean isSource =
          path.endsWith(".java")
              || path.endsWith(".xml")
              || path.endsWith(".conf")
              || path.contains("/resources/");
      return isSource && file.lastModified() > builtAtMillis;
    }
    for (String child : children) {
      if (hasSourceNewerThan(path + "/" + child, builtAtMillis)) {
        return true;
      }
    }
    return false;
  }

  /** A build of other modules may have made the file, and left out the servers. */
  private static boolean lacksServer(String modules) {
    for (String module : modules.split(",")) {
      if (module.startsWith("testing/servers/")
          && !Files.exists(Path.of(module, "target", "server.classpath"))) {
        return true;
      }
    }
    return false;
  }

  private static void runMaven(String modules) throws IOException, InterruptedException {
    System.err.println("Building (the first time takes a minute or two) ...");
    List<String> command =
        new ArrayList<>(IS_WINDOWS ? List.of("cmd", "/c", "mvn") : List.of("mvn"));
    command.addAll(List.of("-B", "-ntp", "-pl", modules, "-am", "-Dmaven.test.skip", "package"));
    Process maven = new ProcessBuilder(command).redirectErrorStream(true).start();
    maven.getOutputStream().close();
    List<String> log = maven.inputReader().lines().toList();
    if (maven.waitFor() != 0) {
      log.stream().skip(Math.max(0, log.size() - LOG_TAIL_LINES)).forEach(System.err::println);
      fail("The build failed; its last lines are above. It needs JDK 25 and Maven 3.10");
    }
  }

  private static void fail(String message) {
    System.err.println(message);
    System.exit(2);
  }
}
