// SPDX-License-Identifier: Apache-2.0
package io.bowline.linkage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtNewMethod;
import javassist.NotFoundException;
import org.junit.jupiter.api.Test;

/**
 * Links Bowline's built classes with the libraries of this module. Its {@code guarded.txt} lists
 * what may be missing. With {@code -Dbowline.linked=FOLDER}, it links those of another checkout.
 */
final class LinkageTest {
  private static final Path ROOT =
      Path.of(System.getProperty("bowline.linked", System.getProperty("bowline.root", "../../..")));

  private static final List<String> MODULES =
      List.of(
          "core",
          "codecs/jackson",
          "codecs/kafka",
          "transport-kafka",
          "transport-rabbitmq",
          "transport-rocketmq",
          "testing/transport-memory",
          "stores/jdbc",
          "stores/mongodb",
          "stores/redis",
          "spring-boot");

  private final ClassPool classes = new ClassPool(true);

  @Test
  void theLibrariesHaveAllThatBowlineUsesWithoutAGuard() throws IOException, NotFoundException {
    Set<String> names = new TreeSet<>();
    for (String module : MODULES) {
      Path folder = ROOT.resolve(module).resolve("target/classes");
      classes.insertClassPath(folder.toString());
      names.addAll(listClasses(folder));
    }
    Set<String> faults = new TreeSet<>();
    for (String name : names) {
      Linkage.findFaults(classes.get(name))
          .forEach(fault -> faults.add(name.replaceAll(".*[.]|[$].*", "") + ": " + fault));
    }
    List<String> guarded =
        Files.readAllLines(Path.of("guarded.txt")).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .toList();
    List<String> needless =
        guarded.stream().filter(line -> !faults.removeIf(fault -> fault.startsWith(line))).toList();
    assertEquals("", String.join("\n", faults));
    assertEquals(List.of(), needless, "lines of guarded.txt that match nothing");
  }

  private static List<String> listClasses(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("io"))) {
      return files
          .map(file -> folder.relativize(file).toString())
          .filter(file -> file.endsWith(".class"))
          .map(file -> file.replaceFirst("[.]class$", "").replaceAll("[/\\\\]", "."))
          .toList();
    }
  }

  @Test
  void aRemovedOverloadAndANewAbstractMethodAreFound()
      throws CannotCompileException, NotFoundException {
    CtClass library = classes.makeClass("library.Meters");
    library.addMethod(CtNewMethod.make("public void tag(Object any) {}", library));
    var overload = CtNewMethod.make("public void tag(String text) {}", library);
    library.addMethod(overload);
    CtClass user = classes.makeClass("service.Timers", library);
    user.addMethod(CtNewMethod.make("void run(library.Meters m) { m.tag(\"a\"); }", user));
    assertEquals(Set.of(), Linkage.findFaults(user));

    library.removeMethod(overload);
    library.addMethod(CtNewMethod.make("public abstract void stop();", library));

    assertEquals(
        Set.of(
            "library.Meters.tag(Ljava/lang/String;)V", "library.Meters.stop() is not implemented"),
        Linkage.findFaults(user));
  }
}
