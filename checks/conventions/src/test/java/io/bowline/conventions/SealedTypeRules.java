// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.ast.Modifier;
import com.github.javaparser.ast.body.ClassOrInterfaceDeclaration;
import com.github.javaparser.ast.body.RecordDeclaration;
import com.github.javaparser.ast.expr.InstanceOfExpr;
import com.github.javaparser.ast.stmt.IfStmt;
import com.github.javaparser.ast.type.ClassOrInterfaceType;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A switch over a sealed type stops compiling when a case is added, and a chain of tests does not.
 */
final class SealedTypeRules {
  /** The simple names of the records that implement a sealed interface. */
  private final Set<String> cases;

  SealedTypeRules(List<SourceFile> files) {
    List<SourceFile> declaring =
        files.stream().filter(file -> file.text().contains("sealed")).toList();
    Set<String> sealed =
        declaring.stream()
            .flatMap(file -> file.all(ClassOrInterfaceDeclaration.class))
            .filter(type -> type.hasModifier(Modifier.Keyword.SEALED))
            .map(ClassOrInterfaceDeclaration::getNameAsString)
            .collect(Collectors.toSet());
    cases =
        declaring.stream()
            .flatMap(file -> file.all(RecordDeclaration.class))
            .filter(type ->
                type.getImplementedTypes().stream()
                    .anyMatch(one -> sealed.contains(one.getNameAsString())))
            .map(RecordDeclaration::getNameAsString)
            .collect(Collectors.toSet());
  }

  Stream<Finding> chainsOfTests(SourceFile file) {
    return file.all(IfStmt.class)
        .filter(first ->
            testsForCase(first)
                && first.getElseStmt().orElse(null) instanceof IfStmt next
                && testsForCase(next))
        .map(first -> file.finding(first, "a chain of tests of a sealed type", "Write a switch"));
  }

  private boolean testsForCase(IfStmt statement) {
    return statement.getCondition() instanceof InstanceOfExpr test
        && test.getType() instanceof ClassOrInterfaceType type
        && cases.contains(type.getNameAsString());
  }
}
