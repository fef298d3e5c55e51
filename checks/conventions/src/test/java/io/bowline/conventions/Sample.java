// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.JavaParser;
import com.github.javaparser.ParseResult;
import com.github.javaparser.ParserConfiguration;
import com.github.javaparser.ParserConfiguration.LanguageLevel;
import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.body.BodyDeclaration;
import com.github.javaparser.ast.body.FieldDeclaration;
import com.github.javaparser.ast.body.MethodDeclaration;
import com.github.javaparser.ast.body.TypeDeclaration;
import com.github.javaparser.ast.body.VariableDeclarator;
import com.github.javaparser.ast.expr.VariableDeclarationExpr;
import com.github.javaparser.ast.stmt.ExpressionStmt;
import com.github.javaparser.ast.stmt.LocalClassDeclarationStmt;
import com.github.javaparser.ast.stmt.LocalRecordDeclarationStmt;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A Java block of a page, wrapped so that it compiles with the line numbers of the block. */
final class Sample {
  private static final Pattern IMPORT = Pattern.compile("\\bimport (static )?[\\w.*]+;");
  private static final Pattern PACKAGE = Pattern.compile("(?m)^ *package [\\w.]+;");

  private enum Shape {
    TYPES,
    MEMBERS,
    STATEMENTS
  }

  private final CodeBlock block;
  private final String name;
  private final String body;
  private final Shape shape;
  private final Map<String, String> types = new LinkedHashMap<>();
  private final Map<String, String> members = new LinkedHashMap<>();
  private final StringBuilder localTypes = new StringBuilder();

  /**
   * @param name of the class around the code, unique among all samples
   */
  Sample(CodeBlock block, String name) {
    this.block = block;
    this.name = name;
    String code = PACKAGE.matcher(IMPORT.matcher(block.code()).replaceAll("")).replaceAll("");
    JavaParser parser =
        new JavaParser(new ParserConfiguration().setLanguageLevel(LanguageLevel.JAVA_25));
    Optional<List<BodyDeclaration<?>>> declarations =
        parsed(parser.parse("class A {" + code + "\n}")).map(unit -> unit.getType(0).getMembers());
    Optional<List<Node>> statements =
        parsed(parser.parseBlock("{" + code + "\n}")).map(Node::getChildNodes);
    if (declarations.isEmpty()) {
      shape = Shape.STATEMENTS; // or not Java at all, which the compiler will report
    } else if (declarations.get().stream().allMatch(BodyDeclaration::isTypeDeclaration)) {
      shape = Shape.TYPES;
    } else {
      // Variables with values are valid as fields too, but may throw only as statements.
      boolean locals =
          statements.isPresent()
              && declarations.get().stream()
                  .allMatch(one -> one.isFieldDeclaration() && one.getAnnotations().isEmpty());
      shape = locals ? Shape.STATEMENTS : Shape.MEMBERS;
    }
    body = code;
    if (shape == Shape.STATEMENTS) {
      statements.orElse(List.of()).forEach(this::declare);
    } else {
      declarations.orElseThrow().forEach(this::declare);
    }
  }

  private static <T> Optional<T> parsed(ParseResult<T> result) {
    return result.getResult().filter(_ -> result.isSuccessful());
  }

  private void declare(Node node) {
    if (node instanceof TypeDeclaration<?> type) {
      types.put(type.getNameAsString(), "import samples." + name + "." + type.getName() + ";");
    } else if (node instanceof LocalRecordDeclarationStmt local) {
      declareLocal(local.getRecordDeclaration());
    } else if (node instanceof LocalClassDeclarationStmt local) {
      declareLocal(local.getClassDeclaration());
    } else if (node instanceof MethodDeclaration method) {
      String signature = method.getDeclarationAsString(false, true, true);
      members.put(method.getSignature().asString(), "static native " + signature + ";");
    } else if (node instanceof FieldDeclaration field) {
      field.getVariables().forEach(this::declare);
    } else if (node instanceof ExpressionStmt statement
        && statement.getExpression() instanceof VariableDeclarationExpr variables) {
      variables.getVariables().forEach(this::declare);
    } else if (node instanceof VariableDeclarator variable
        && !variable.getTypeAsString().equals("var")) {
      String declaration = variable.getTypeAsString() + " " + variable.getNameAsString();
      members.put(variable.getNameAsString(), "static " + declaration + ";");
    }
  }

  /** Other samples cannot name a type within a method, so they get a copy of it. */
  private void declareLocal(TypeDeclaration<?> type) {
    localTypes.append(type);
    declare(type);
  }

  CodeBlock block() {
    return block;
  }

  String name() {
    return name;
  }

  private List<String> imports() {
    return IMPORT.matcher(block.code()).results().map(MatchResult::group).toList();
  }

  /**
   * The source file of this sample.
   *
   * @param others the samples whose declarations it may use; of two with one name the later counts
   */
  String source(String automaticImports, List<Sample> others) {
    Map<String, String> knownImports = new LinkedHashMap<>();
    Map<String, String> knownMembers = new LinkedHashMap<>();
    boolean wholeFile =
        shape == Shape.TYPES && !imports().isEmpty() && !block.language().equals(CodeBlock.GIVEN);
    for (Sample other : others) {
      knownImports.putAll(other.types);
      if (!wholeFile) {
        other.imports().forEach(one -> knownImports.put(imported(one), one));
        knownMembers.putAll(other.members);
      }
    }
    imports().forEach(one -> knownImports.put(imported(one), one));
    if (shape != Shape.STATEMENTS) {
      knownMembers.keySet().removeAll(members.keySet());
    }
    String known = String.join(" ", knownMembers.values());
    return "package samples; "
        + (wholeFile ? "" : automaticImports)
        + String.join(" ", knownImports.values())
        + "class %s { %s ".formatted(name, known)
        + (shape == Shape.STATEMENTS
            ? "void sample() throws Throwable {" + body + "\n}" + localTypes
            : withStaticClasses())
        + "\n}";
  }

  private static String imported(String declaration) {
    return declaration.replaceFirst(".*\\.(\\w+);", "$1");
  }

  /** A class of a sample stands for a top-level class, which needs no enclosing instance. */
  private String withStaticClasses() {
    String names = String.join("|", types.keySet());
    return types.isEmpty()
        ? body
        : body.replaceAll("(?:static )?((?:final )?class (?:" + names + ")\\b)", "static $1");
  }
}
