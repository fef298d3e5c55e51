// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.ast.ImportDeclaration;
import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.body.BodyDeclaration;
import com.github.javaparser.ast.body.MethodDeclaration;
import com.github.javaparser.ast.body.Parameter;
import com.github.javaparser.ast.body.VariableDeclarator;
import com.github.javaparser.ast.expr.AnnotationExpr;
import com.github.javaparser.ast.expr.Expression;
import com.github.javaparser.ast.expr.FieldAccessExpr;
import com.github.javaparser.ast.expr.LiteralStringValueExpr;
import com.github.javaparser.ast.expr.MethodCallExpr;
import com.github.javaparser.ast.expr.MethodReferenceExpr;
import com.github.javaparser.ast.expr.ObjectCreationExpr;
import com.github.javaparser.ast.nodeTypes.NodeWithSimpleName;
import com.github.javaparser.ast.nodeTypes.NodeWithType;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Calls that make code untestable, silent or impolite, by where they stand. */
final class CallRules {
  private static final Pattern SLEEPER =
      Pattern.compile(
          "(java\\.lang\\.)?Thread|(.*\\.)?TimeUnit\\.\\w+"
              + "|(NANO|MICRO|MILLI)?SECONDS|MINUTES|HOURS|DAYS");
  private static final Set<String> CORE_BANNED =
      Set.of(
          "System.currentTimeMillis",
          "Math.random",
          "Instant.now",
          "ThreadLocalRandom.current",
          "LocalDateTime.now",
          "ZonedDateTime.now");

  private static final Set<String> CLOCKS =
      Set.of(
          "System.currentTimeMillis",
          "Instant.now",
          "LocalDateTime.now",
          "ZonedDateTime.now",
          "Clock.systemUTC",
          "Clock.systemDefaultZone");

  private static final Set<String> ENDINGS =
      Set.of("System.exit", "Runtime.getRuntime().exit", "Runtime.getRuntime().halt");

  private static final Set<String> WAITS =
      Set.of("await", "get", "poll", "tryAcquire", "tryLock", "waitFor", "orTimeout");

  private CallRules() {}

  /** A call without arguments: one with a Clock as its argument is what is wanted. */
  static Stream<Finding> timeAndChance(SourceFile file) {
    if (!file.module().equals("core") || !file.isMain()) {
      return Stream.empty();
    }
    Stream<Node> calls =
        file.all(MethodCallExpr.class)
            .filter(call -> call.getArguments().isEmpty())
            .filter(call -> CORE_BANNED.contains(qualified(call)))
            .map(Node.class::cast);
    Stream<Node> references =
        file.all(MethodReferenceExpr.class)
            .filter(one -> CORE_BANNED.contains(one.getScope() + "." + one.getIdentifier()))
            .map(Node.class::cast);
    Stream<Node> creations =
        file.all(ObjectCreationExpr.class)
            .filter(made -> made.getType().getNameAsString().equals("Random"))
            .map(Node.class::cast);
    return Stream.of(calls, references, creations)
        .flatMap(found -> found)
        .map(where ->
            file.finding(
                where,
                "time or chance taken from the machine: " + where,
                "Let a Clock or a RandomGenerator be handed in"));
  }

  /** Leases and ages in stores are by the clock of their servers, which is one for all members. */
  static Stream<Finding> timeOfStores(SourceFile file) {
    if (!file.module().startsWith("stores/") || !file.isMain()) {
      return Stream.empty();
    }
    return file.all(MethodCallExpr.class)
        .filter(call -> CLOCKS.contains(qualified(call)))
        .map(call ->
            file.finding(
                call,
                "this machine's clock in a store: " + call,
                "Ask the store's server for the time: clocks of members may differ"));
  }

  private static String qualified(MethodCallExpr call) {
    String scope = call.getScope().map(Expression::toString).orElse("");
    return scope + "." + call.getNameAsString();
  }

  static Stream<Finding> sleeping(SourceFile file) {
    Stream<Node> calls =
        file.all(MethodCallExpr.class)
            .filter(call -> call.getNameAsString().equals("sleep"))
            .filter(call -> call.getScope().filter(CallRules::sleeps).isPresent())
            .map(Node.class::cast);
    Stream<Node> references =
        file.all(MethodReferenceExpr.class)
            .filter(one -> one.getIdentifier().equals("sleep") && sleeps(one.getScope()))
            .map(Node.class::cast);
    Stream<Node> imports =
        file.all(ImportDeclaration.class)
            .filter(one -> one.isStatic() && one.getNameAsString().endsWith("Thread.sleep"))
            .map(Node.class::cast);
    return Stream.of(calls, references, imports)
        .flatMap(found -> found)
        .map(where -> file.finding(where, "a sleep", "Wait for the condition itself, bounded"));
  }

  /**
   * A wait of more than a second, by a number, or a test's own time limit: a busy machine exceeds
   * it. Shorter waits show that something does not happen.
   */
  static Stream<Finding> timeLimits(SourceFile file) {
    if (file.isMain() && !file.module().equals("testing/testkit")) {
      return Stream.empty();
    }
    Stream<Node> waits =
        file.all(MethodCallExpr.class)
            .filter(call -> WAITS.contains(call.getNameAsString()))
            .filter(CallRules::isLong)
            .map(Node.class::cast);
    Stream<Node> limits =
        file.all(AnnotationExpr.class)
            .filter(one -> one.getNameAsString().equals("Timeout"))
            .map(Node.class::cast);
    return Stream.concat(waits, limits)
        .map(where ->
            file.finding(
                where,
                "a time limit of its own: " + where,
                "Wait with Patience of the testkit, in core with Await; the build ends a test"
                    + " that hangs"));
  }

  /** Whether its last arguments are a number and a unit, and together more than a second. */
  private static boolean isLong(MethodCallExpr call) {
    int count = call.getArguments().size();
    if (count < 2 || !(call.getArgument(count - 2) instanceof LiteralStringValueExpr number)) {
      return false;
    }
    String unit = call.getArgument(count - 1).toString().replaceFirst(".*\\.", "");
    return Stream.of(TimeUnit.values())
        .filter(known -> known.name().equals(unit))
        .anyMatch(known ->
            known.toMillis(Long.parseLong(number.getValue().replaceAll("\\D", ""))) > 1_000);
  }

  private static boolean sleeps(Expression scope) {
    return SLEEPER.matcher(scope.toString()).matches();
  }

  /** Index 0 may stay where a method also reads other indexes of the same list. */
  static Stream<Finding> endsOfLists(SourceFile file) {
    Set<String> lists =
        Stream.<NodeWithType<?, ?>>concat(
                file.all(VariableDeclarator.class), file.all(Parameter.class))
            .filter(variable -> variable.getTypeAsString().matches("(Array)?List<.*"))
            .map(variable -> ((NodeWithSimpleName<?>) variable).getNameAsString())
            .collect(Collectors.toSet());
    return file.all(MethodCallExpr.class)
        .filter(call -> call.getArguments().isNonEmpty() && lists.contains(scopeOf(call)))
        .filter(CallRules::namesAnEndByIndex)
        .map(call ->
            file.finding(
                call,
                "an end of a list by its index",
                "Call getFirst, getLast, addFirst, removeFirst or removeLast"));
  }

  private static boolean namesAnEndByIndex(MethodCallExpr call) {
    String index = call.getArgument(0).toString();
    boolean isLast = index.equals(scopeOf(call) + ".size() - 1");
    return switch (call.getNameAsString()) {
      case "get" -> isLast || (index.equals("0") && !readsOtherIndex(call));
      case "remove" -> isLast || index.equals("0");
      case "add" -> index.equals("0") && call.getArguments().size() == 2;
      default -> false;
    };
  }

  private static boolean readsOtherIndex(MethodCallExpr first) {
    Node member = first;
    while (!(member instanceof BodyDeclaration<?>)) {
      member = member.getParentNode().orElseThrow();
    }
    return member.findAll(MethodCallExpr.class).stream()
        .filter(
            call -> call.getNameAsString().equals("get") && scopeOf(call).equals(scopeOf(first)))
        .anyMatch(call -> !call.getArguments().equals(first.getArguments()));
  }

  private static String scopeOf(MethodCallExpr call) {
    return call.getScope().map(Node::toString).orElse("");
  }

  static Stream<Finding> stackTraces(SourceFile file) {
    if (isProgram(file)) {
      return Stream.empty();
    }
    return file.all(MethodCallExpr.class)
        .filter(call -> call.getNameAsString().equals("printStackTrace"))
        .map(call -> file.finding(call, "printStackTrace", "Log the failure, or hand it on"));
  }

  static Stream<Finding> exits(SourceFile file) {
    if (isProgram(file)) {
      return Stream.empty();
    }
    return file.all(MethodCallExpr.class)
        .filter(call -> ENDINGS.contains(qualified(call)))
        .map(call ->
            file.finding(
                call,
                "a library that ends the program",
                "Throw, or return; only what has a main may end it"));
  }

  static Stream<Finding> printing(SourceFile file) {
    if (!file.isMain() || isProgram(file) || file.module().equals("testing/testkit")) {
      return Stream.empty();
    }
    return file.all(FieldAccessExpr.class)
        .filter(field -> Set.of("System.out", "System.err").contains(field.toString()))
        .map(field -> file.finding(field, "printing by " + field, "Log by slf4j"));
  }

  private static boolean isProgram(SourceFile file) {
    return file.module().equals("examples")
        || file.module().startsWith("benchmarks")
        || file.module().startsWith("testing/servers/")
        || file.all(MethodDeclaration.class).anyMatch(CallRules::isMain);
  }

  private static boolean isMain(MethodDeclaration method) {
    return method.getNameAsString().equals("main") && method.isStatic() && method.isPublic();
  }
}
