// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.body.VariableDeclarator;
import com.github.javaparser.ast.expr.MethodCallExpr;
import com.github.javaparser.ast.expr.ObjectCreationExpr;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tests and kits make their random choices from a number or from {@code Seed}. */
final class SeedRules {
  private static final Set<String> GENERATORS = Set.of("Random", "SplittableRandom");
  private static final Pattern UNSEEDED =
      Pattern.compile(
          "([\\w.]+\\.)?(ThreadLocalRandom\\.current|Math\\.random|RandomGenerator\\.(of|getDefault))"
              + "\\([^()]*\\)|(Long|System)\\.get\\w+\\(\"bowline\\.seed\".*");
  private static final Pattern CHANGING =
      Pattern.compile("nanoTime\\(|currentTimeMillis\\(|\\.now\\(|randomUUID\\(|SecureRandom");
  private static final Pattern SEED_NAME = Pattern.compile("(?i).*seed");

  private SeedRules() {}

  static Stream<Finding> chance(SourceFile file) {
    if (!isTestCode(file)) {
      return Stream.empty();
    }
    Stream<Node> calls =
        file.all(MethodCallExpr.class).filter(SeedRules::isUnseeded).map(Node.class::cast);
    Stream<Node> generators =
        file.all(ObjectCreationExpr.class)
            .filter(made -> GENERATORS.contains(made.getType().getNameAsString()))
            .filter(made -> made.getArguments().isEmpty() || changes(made))
            .map(Node.class::cast);
    Stream<Node> seeds =
        file.all(VariableDeclarator.class)
            .filter(one -> SEED_NAME.matcher(one.getNameAsString()).matches() && changes(one))
            .map(Node.class::cast);
    return Stream.of(calls, generators, seeds)
        .flatMap(found -> found)
        .map(where ->
            file.finding(
                where,
                "a random choice that differs in each run: " + where,
                "Use a generator with Seed.value() or Seed.series(…), or with a number"));
  }

  /** The extension adds the seed to a failure. */
  static Stream<Finding> reporting(SourceFile file) {
    if (!isTestCode(file) || file.text().contains("@ExtendWith(Seed.class)")) {
      return Stream.empty();
    }
    return file.all(MethodCallExpr.class)
        .filter(call -> call.getScope().filter(of -> of.toString().equals("Seed")).isPresent())
        .map(call ->
            file.finding(
                call,
                "a seed that a failure does not show",
                "Add @ExtendWith(Seed.class) to the test class, and pass the seed on from it"));
  }

  /** Test servers are left out: processes that choose ports side by side must differ. */
  private static boolean isTestCode(SourceFile file) {
    boolean isKit = file.module().equals("testing/testkit") && !file.folder().endsWith("/servers");
    return (!file.isMain() || isKit) && !file.name().equals("Seed.java");
  }

  private static boolean isUnseeded(MethodCallExpr call) {
    return switch (call.getNameAsString()) {
      case "shuffle" -> call.getArguments().size() == 1;
      case "current", "random", "of", "getDefault", "getLong", "getProperty" ->
          UNSEEDED.matcher(call.toString()).matches();
      default -> false;
    };
  }

  private static boolean changes(Node node) {
    return CHANGING.matcher(node.toString()).find();
  }
}
