// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.engine.Internal;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.cmp.JarArchiveComparatorOptions.ClassPathMode;
import japicmp.model.JApiClass;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import javassist.bytecode.AnnotationsAttribute;
import javassist.bytecode.ClassFile;
import javassist.bytecode.FieldInfo;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs written against the classes of any release compile and link with today's. */
final class PublicApiTest {
  /** Modules that were once parts of others, which still depend on them. */
  private static final Map<String, String> SPLIT_OFF = Map.of("testkit", "transport-memory");

  private static final String EXCEPTIONS =
      "checks/compatibility/src/test/resources/api-exceptions.txt";

  private static Map<ReleasedJars, List<ApiChange>> changes = Map.of();
  private static List<String> exceptions = List.of();

  @BeforeAll
  static void compare(@TempDir Path folder) throws IOException {
    changes = new LinkedHashMap<>();
    for (ReleasedJars released : ReleasedJars.given()) {
      changes.put(
          released,
          released.modules().stream()
              .flatMap(module -> changes(released, module, folder))
              .toList());
    }
    exceptions =
        Files.readAllLines(ReleasedJars.ROOT.resolve(EXCEPTIONS)).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .toList();
  }

  private static Stream<ApiChange> changes(ReleasedJars released, String module, Path folder) {
    Path jar = folder.resolve(released + "-" + released.of(module).getFileName());
    pack(released, module, jar);
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setClassPathMode(ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    // All else, and all of today's, is on the class path of this test.
    options.setOldClassPath(released.all());
    // The starter gets these libraries from the application, so they are the same on both sides.
    options
        .getIgnoreMissingClasses()
        .setIgnoreMissingClassRegularExpression(
            List.of(Pattern.compile("(org\\.springframework|org\\.hibernate|kotlin)\\..*")));
    List<JApiClass> classes =
        new JarArchiveComparator(options)
            .compare(
                new JApiCmpArchive(released.of(module).toFile(), "released"),
                new JApiCmpArchive(jar.toFile(), "today"));
    return classes.stream().flatMap(ApiChange::of);
  }

  /** Maven makes a module's jar only after its tests, but its classes before. */
  private static void pack(ReleasedJars released, String module, Path jar) {
    List<String> arguments = new ArrayList<>(List.of("cf", jar.toString()));
    arguments.addAll(List.of("-C", classes(module), "."));
    String part = SPLIT_OFF.get(module);
    if (part != null && !released.modules().contains(part)) {
      arguments.addAll(List.of("-C", classes(part), "io"));
    }
    PrintWriter errors = new PrintWriter(new StringWriter());
    ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
    int status = tool.run(errors, errors, arguments.toArray(String[]::new));
    assertEquals(0, status, () -> "No classes of " + module + ": build it first");
  }

  /** Today's classes of a module, which is named by the folder that it had in the release. */
  private static String classes(String module) {
    String folder =
        module
            .replaceFirst("^(store|codec)-", "$1s/")
            .replaceFirst("^(testkit|transport-memory|servers/.*)$", "testing/$1");
    return ReleasedJars.ROOT.resolve(folder).resolve("target/classes").toString();
  }

  private static boolean excuses(String exception, ApiChange change) {
    String excused = exception.replaceFirst(" \\| .*", "");
    return excused.endsWith("*")
        ? change.what().startsWith(excused.substring(0, excused.length() - 1))
        : change.what().equals(excused);
  }

  @Test
  void programsWrittenForTheReleaseCompileAndLink() {
    assertAll(
        changes.entrySet().stream()
            .map(release -> () -> assertExcused(release.getKey(), release.getValue())));
  }

  private static void assertExcused(ReleasedJars released, List<ApiChange> found) {
    List<ApiChange> breaking =
        found.stream()
            .filter(change -> exceptions.stream().noneMatch(one -> excuses(one, change)))
            .toList();
    if (!breaking.isEmpty()) {
      fail(
          breaking.stream()
              .map(ApiChange::toString)
              .collect(
                  joining(
                      "\n",
                      breaking.size() + " changes break programs written for " + released + ":\n",
                      "\nA change that cannot affect a program needs a line in " + EXCEPTIONS)));
    }
  }

  @Test
  void eachExceptionHasAReasonAndIsNeeded() {
    assumeFalse(ReleasedJars.ONLY_LAST, "an exception may be for an earlier release");
    List<ApiChange> all = changes.values().stream().flatMap(List::stream).toList();
    List<String> wrong =
        exceptions.stream()
            .filter(
                one ->
                    !one.matches(".+ \\| .+")
                        || all.stream().noneMatch(change -> excuses(one, change)))
            .toList();
    assertEquals(List.of(), wrong, "Exceptions without a reason, or that match no change: remove");
  }

  /**
   * A record pattern names all components, so a further one breaks it. Records that are no longer
   * public are found above.
   */
  @Test
  void recordsKeepTheComponentsOfTheLastRelease() throws Exception {
    List<ReleasedJars> all = ReleasedJars.given();
    ReleasedJars last = all.get(all.size() - 1);
    List<String> changed = new ArrayList<>();
    for (String module : last.modules()) {
      try (FileSystem jar = FileSystems.newFileSystem(last.of(module));
          Stream<Path> files = Files.walk(jar.getPath("io/bowline"))) {
        for (Path old :
            files
                .map(Path::toString)
                .filter(name -> name.endsWith(".class"))
                .filter(name -> ApiChange.mayBeApi(name.replace(".class", "").replace('/', '.')))
                .map(jar::getPath)
                .toList()) {
          Path today = Path.of(classes(module), old.toString());
          if (!components(old).isEmpty()
              && !isInternal(old)
              && Files.exists(today)
              && !components(today).isEmpty()
              && !components(old).equals(components(today))) {
            changed.add(old + " " + components(today));
          }
        }
      }
    }
    assertEquals(List.of(), changed);
  }

  /** Whether a class was released as no part of the API. */
  private static boolean isInternal(Path file) throws IOException {
    try (DataInputStream bytes = new DataInputStream(Files.newInputStream(file))) {
      return new ClassFile(bytes).getAttribute(AnnotationsAttribute.invisibleTag)
              instanceof AnnotationsAttribute annotations
          && annotations.getAnnotation(Internal.class.getName()) != null;
    }
  }

  /** Empty unless it is a public record. */
  private static List<String> components(Path file) throws IOException {
    try (DataInputStream bytes =
        new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)))) {
      ClassFile type = new ClassFile(bytes);
      return Modifier.isPublic(type.getAccessFlags())
              && "java.lang.Record".equals(type.getSuperclass())
          ? type.getFields().stream()
              .filter(field -> !Modifier.isStatic(field.getAccessFlags()))
              .map(FieldInfo::getName)
              .toList()
          : List.of();
    }
  }
}
