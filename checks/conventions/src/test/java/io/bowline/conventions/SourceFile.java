// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import com.github.javaparser.JavaParser;
import com.github.javaparser.ParseResult;
import com.github.javaparser.ParserConfiguration;
import com.github.javaparser.ParserConfiguration.LanguageLevel;
import com.github.javaparser.ast.CompilationUnit;
import com.github.javaparser.ast.Node;
import com.github.javaparser.printer.DefaultPrettyPrinter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A text file of the repository; a Java file is parsed when a rule first asks for its tree. */
final class SourceFile {
  private final String path;
  private final String text;
  private @Nullable CompilationUnit tree;

  /**
   * @param path from the root of the repository, with slashes
   */
  SourceFile(String path, String text) {
    this.path = path;
    this.text = text;
  }

  String path() {
    return path;
  }

  String text() {
    return text;
  }

  List<String> lines() {
    return text.lines().toList();
  }

  String name() {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  String folder() {
    int slash = path.lastIndexOf('/');
    return slash < 0 ? "" : path.substring(0, slash);
  }

  /** Whether this is Java source other than a module declaration. */
  boolean isJava() {
    return path.endsWith(".java") && !name().equals("module-info.java");
  }

  boolean isMain() {
    return path.contains("src/main/");
  }

  /** The folder of the module; empty for what lies in none. */
  String module() {
    int sources = path.indexOf("/src/");
    return sources < 0 ? "" : path.substring(0, sources);
  }

  /**
   * The syntax tree, which tests share and must not change; an IllegalArgumentException if this is
   * not Java 25.
   */
  synchronized CompilationUnit tree() {
    if (tree == null) {
      // The checks of a language level take a third of the time, and the compiler has made them.
      // But only with a level does the parser know this keyword.
      LanguageLevel level = text.contains("yield") ? LanguageLevel.JAVA_25 : LanguageLevel.RAW;
      // Without a printer, or with a detected line separator, toString() would write to the tree.
      ParserConfiguration settings =
          new ParserConfiguration().setLanguageLevel(level).setDetectOriginalLineSeparator(false);
      ParseResult<CompilationUnit> result = new JavaParser(settings).parse(text);
      tree =
          result
              .getResult()
              .filter(_ -> result.isSuccessful())
              .orElseThrow(() -> new IllegalArgumentException(path + " is not Java 25: " + result))
              .printer(new DefaultPrettyPrinter());
    }
    return tree;
  }

  /** All nodes of this kind; none if this is not a Java file. */
  <T extends Node> Stream<T> all(Class<T> kind) {
    return isJava() ? tree().findAll(kind).stream() : Stream.empty();
  }

  Finding finding(Node where, String rule, String advice) {
    int line = where.getRange().map(range -> range.begin.line).orElse(1);
    return new Finding(path + ":" + line, rule, advice);
  }

  Finding finding(int line, String rule, String advice) {
    return new Finding(path + ":" + line, rule, advice);
  }

  /** The numbers, from 1, of the lines in which this pattern is found. */
  IntStream linesWith(Pattern pattern) {
    List<String> lines = lines();
    return IntStream.rangeClosed(1, lines.size())
        .filter(number -> pattern.matcher(lines.get(number - 1)).find());
  }

  @Override
  public String toString() {
    return path;
  }
}
