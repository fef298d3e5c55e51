// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.springframework.util.FileSystemUtils;

/** The sources and resources of a service, which a test edits and builds as their team would. */
final class Project {
  private final Path folder;
  private final Path sources;

  Project(Path folder) throws IOException {
    this.folder = folder;
    sources = Files.createDirectories(folder.resolve("sources"));
  }

  /** Adds the README's Spring service {@code shop.Shop}, with these two addresses. */
  void addSampleOf(Path readme, String broker, String database) throws IOException {
    String page = Files.readString(readme);
    String section = page.substring(page.indexOf("## With Spring Boot"));
    write("Shop.java", Manual.block(section, "java", ""));
    write(
        "application.properties",
        Manual.block(section, "properties", "").replace("kafka://localhost:9092", broker)
            + "\nspring.datasource.url="
            + database);
  }

  /** Adds a file, or the content of a folder. */
  void copy(Path original, String path) throws IOException {
    FileSystemUtils.copyRecursively(original, sources.resolve(path));
  }

  void write(String file, String text) throws IOException {
    Files.writeString(sources.resolve(file), text);
  }

  void replace(String file, String text, String replacement) throws IOException {
    String before = Files.readString(sources.resolve(file));
    assertTrue(before.contains(text), () -> file + " lacks: " + text);
    write(file, before.replace(text, replacement));
  }

  /**
   * Compiles into a new folder, and fails if the code uses a deprecated member.
   *
   * @return the service's class path
   */
  String build(List<String> libraries) throws IOException {
    Path build = Files.createTempDirectory(folder, "build");
    FileSystemUtils.copyRecursively(sources, build);
    String classPath = build + File.pathSeparator + String.join(File.pathSeparator, libraries);
    List<String> arguments = new ArrayList<>(List.of("-cp", classPath, "-d", build.toString()));
    Collections.addAll(arguments, "-proc:none", "-parameters", "-Xlint:deprecation", "-Werror");
    try (Stream<Path> files = Files.walk(build)) {
      files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(arguments::add);
    }
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, arguments.toArray(String[]::new)));
    return classPath;
  }
}
