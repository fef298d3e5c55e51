// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The last release's examples, samples and properties work with today's classes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReleasedProgramsIT {
  private static final String BREAKS = "checks/compatibility/breaks.md";
  private static final String ADVICE = "Restore what it needs, or list the break in " + BREAKS;
  private static final Pattern BREAK = Pattern.compile("(?m)^- `([^`]+)`.*CHANGELOG\\.md#");
  private static final String METADATA = "META-INF/spring-configuration-metadata.json";

  /** The tests from which the manual quotes. */
  private static final String GUIDES =
      "checks/conventions/src/test/java/io/bowline/conventions/guides";

  private static final String PLAIN = "examples";
  private static final String SPRING = "examples/spring-boot";

  /** Each example, with the file in which today's build has written its class path. */
  private static final Map<String, String> EXAMPLES =
      Map.of(
          PLAIN,
          "demo.classpath",
          SPRING,
          "demo.classpath",
          "examples/spring-mongodb",
          "run.classpath",
          "examples/tutorial",
          "run.classpath");

  private final Path release = Path.of(System.getProperty("bowline.released", ""));
  private final Path sources = release.resolve("sources");
  private final Map<String, String> classPaths = new HashMap<>();
  private final List<Finding> differences = new ArrayList<>();

  @BeforeAll
  void compileExamples(@TempDir Path folder) throws IOException {
    assumeFalse(release.toString().isEmpty(), "Give Maven -Dbowline.released=$(scripts/released)");
    for (var example : EXAMPLES.entrySet()) {
      String module = example.getKey();
      Path classes = Files.createDirectories(folder.resolve(module).resolve("classes"));
      String libraries =
          Files.readString(Repository.root().resolve(module + "/target/" + example.getValue()));
      compile(module + "/src/main/java", libraries, classes);
      Path resources = sources.resolve(module + "/src/main/resources");
      classPaths.put(
          module,
          String.join(File.pathSeparator, classes.toString(), resources.toString(), libraries));
    }
    compile(GUIDES, System.getProperty("java.class.path"), folder);
  }

  private void compile(String folder, String classPath, Path classes) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    DiagnosticCollector<JavaFileObject> problems = new DiagnosticCollector<>();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, UTF_8);
        Stream<Path> all = Files.walk(sources.resolve(folder))) {
      List<Path> java = all.filter(file -> file.toString().endsWith(".java")).toList();
      List<String> options =
          List.of("-proc:none", "-parameters", "-cp", classPath, "-d", classes.toString());
      compiler
          .getTask(null, files, problems, options, null, files.getJavaFileObjectsFromPaths(java))
          .call();
    }
    for (Diagnostic<? extends JavaFileObject> problem : problems.getDiagnostics()) {
      if (problem.getKind() == Diagnostic.Kind.ERROR) {
        Path file = sources.relativize(Path.of(problem.getSource().toUri()));
        differences.add(
            new Finding(
                file + ":" + problem.getLineNumber(), problem.getMessage(Locale.ROOT), ADVICE));
      }
    }
  }

  @Test
  void examplesSamplesAndPropertiesDifferOnlyByListedBreaks() throws IOException {
    List<SourceFile> pages =
        Repository.filesIn(sources).stream().filter(SampleRules::isForUsers).toList();
    assertFalse(pages.isEmpty(), "no pages in " + sources);
    new SampleRules(Repository.files())
        .errors(pages)
        .forEach(error -> differences.add(new Finding(error.place(), error.rule(), ADVICE)));
    compareProperties();

    List<String> listed =
        BREAK
            .matcher(Files.readString(Repository.root().resolve(BREAKS)))
            .results()
            .map(entry -> entry.group(1))
            .toList();
    Findings.none(differences.stream().filter(one -> !listed.contains(one.place())));
    List<String> places = differences.stream().map(Finding::place).toList();
    assertEquals(
        List.of(),
        listed.stream().filter(place -> !places.contains(place)).toList(),
        "listed, but not broken");
  }

  private void compareProperties() throws IOException {
    Map<String, String> today =
        readProperties(Repository.root().resolve("spring-boot/target/classes/" + METADATA));
    try (FileSystem jar = FileSystems.newFileSystem(release.resolve("jars/spring-boot.jar"))) {
      readProperties(jar.getPath(METADATA))
          .forEach((name, before) -> {
            String now = today.getOrDefault(name, "gone");
            if (!now.equals(before)) {
              differences.add(new Finding(name, "was " + before + ", and is " + now, ADVICE));
            }
          });
    }
  }

  /** The type and the default of each property. */
  private static Map<String, String> readProperties(Path metadata) throws IOException {
    Map<String, String> properties = new TreeMap<>();
    for (JsonNode property :
        new JsonMapper().readTree(Files.readString(metadata)).path("properties")) {
      // Users do not name the packages of these types.
      String type = property.path("type").asString().replaceAll("\\b[a-z]\\w*\\.", "");
      properties.put(
          property.path("name").asString(), type + " with default " + property.get("defaultValue"));
    }
    assertFalse(properties.isEmpty(), () -> "no properties in " + metadata.toUri());
    return properties;
  }

  @Test
  void thePlainProgramsDeductBeansOnKafka(@TempDir Path folder) throws IOException {
    BrokerServer kafka = Servers.kafka();
    runUntil(
        "has 999[0-9]00 beans",
        PLAIN,
        "io.bowline.examples.beans.KafkaBeans",
        folder,
        kafka.address());
    runUntil("Stored: Receipt", PLAIN, "FirstMessage", folder, kafka.address());
  }

  @Test
  void theSpringExampleBillsItsOrders(@TempDir Path folder) throws IOException {
    runUntil(
        "Billing order 5",
        SPRING,
        "io.bowline.examples.spring.BeanShop",
        folder,
        "--spring.profiles.active=demo",
        "--server.port=0",
        "--management.server.port=0");
  }

  private void runUntil(
      String expected, String example, String main, Path folder, String... arguments)
      throws IOException {
    Path log = folder.resolve(main + ".log");
    Pattern line = Pattern.compile(expected);
    JavaCommand java =
        JavaCommand.of(classPaths.getOrDefault(example, ""), main, List.of(arguments))
            .maxHeap("256m");
    Process program =
        new ProcessBuilder(java.toList(folder.resolve(main + ".arguments")))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      Patience.until(
          main + " prints " + expected,
          () -> !program.isAlive() || line.matcher(read(log)).find(),
          () -> read(log));
      assertTrue(program.isAlive(), () -> read(log));
    } finally {
      program.destroyForcibly().onExit().join();
    }
  }

  private static String read(Path log) {
    try {
      return new String(Files.readAllBytes(log), UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
