// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.ast.body.ClassOrInterfaceDeclaration;
import com.github.javaparser.ast.expr.AnnotationExpr;
import com.github.javaparser.ast.nodeTypes.NodeWithAnnotations;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Which tests run in the full check, {@code ./verify --full}: all but those with
 * {@code @Tag("long")}. A test of a kit runs there if a class that extends the kit does; where
 * integration tests extend it, one of them must, since only they have a real server.
 */
final class TestTiers {
  private static final String LONG = "@Tag(\"long\")";

  private final Map<String, ClassOrInterfaceDeclaration> classes = new HashMap<>();

  TestTiers(List<SourceFile> files) {
    files.stream()
        .filter(
            file -> file.path().contains("src/test/") || file.module().equals("testing/testkit"))
        .flatMap(file -> file.all(ClassOrInterfaceDeclaration.class))
        .filter(type -> type.isTopLevelType())
        .forEach(type -> classes.put(type.getNameAsString(), type));
  }

  /**
   * Whether a test is part of the full check.
   *
   * @param test a class, or a method as {@code Class.method}
   */
  boolean isInFullCheck(String test) {
    String[] names = test.split("\\.", 2);
    ClassOrInterfaceDeclaration type = classes.get(names[0]);
    if (type == null || (names.length == 2 && isLong(type, names[1]))) {
      return false;
    }
    if (!type.isAbstract()) {
      return !isLong(type);
    }
    List<ClassOrInterfaceDeclaration> runs = concrete(type).toList();
    boolean needsServer = runs.stream().anyMatch(TestTiers::isIntegration);
    return runs.stream().anyMatch(run -> !isLong(run) && isIntegration(run) == needsServer);
  }

  private static boolean isIntegration(ClassOrInterfaceDeclaration type) {
    return type.getNameAsString().endsWith("IT");
  }

  private static boolean isLong(ClassOrInterfaceDeclaration type, String method) {
    return type.getMethodsByName(method).stream().anyMatch(TestTiers::hasTag);
  }

  /** The tag is inherited. */
  private boolean isLong(ClassOrInterfaceDeclaration type) {
    return hasTag(type) || parent(type).filter(this::isLong).isPresent();
  }

  private static boolean hasTag(NodeWithAnnotations<?> node) {
    return node.getAnnotations().stream().map(AnnotationExpr::toString).anyMatch(LONG::equals);
  }

  private Optional<ClassOrInterfaceDeclaration> parent(ClassOrInterfaceDeclaration type) {
    return type.getExtendedTypes().stream()
        .map(parent -> classes.get(parent.getNameAsString()))
        .flatMap(Stream::ofNullable)
        .findFirst();
  }

  private Stream<ClassOrInterfaceDeclaration> concrete(ClassOrInterfaceDeclaration kit) {
    return classes.values().stream()
        .filter(type -> !type.isAbstract())
        .filter(type -> isBelow(type, kit));
  }

  private boolean isBelow(ClassOrInterfaceDeclaration type, ClassOrInterfaceDeclaration kit) {
    return parent(type).filter(above -> above.equals(kit) || isBelow(above, kit)).isPresent();
  }
}
