// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.joining;

import com.github.javaparser.ast.body.AnnotationMemberDeclaration;
import com.github.javaparser.ast.body.EnumDeclaration;
import com.github.javaparser.ast.body.Parameter;
import com.github.javaparser.ast.body.RecordDeclaration;
import com.github.javaparser.ast.body.TypeDeclaration;
import com.github.javaparser.ast.expr.StringLiteralExpr;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The starter's properties, from the records that bind them. Boot's metadata would not do: it omits
 * the keys below lists and maps.
 */
final class PropertiesReference {
  private static final Pattern DEFAULT =
      Pattern.compile(" (?:Default:|The default is) (.+?)\\.(?= |$)");
  private static final Pattern CONTAINER = Pattern.compile("(List<|Map<String,)(.*)>");

  private record Property(String name, String type, String byDefault, String meaning) {}

  private final List<SourceFile> files;
  private final List<Property> properties = new ArrayList<>();

  PropertiesReference(List<SourceFile> all) {
    files =
        all.stream()
            .filter(file -> file.isJava() && file.isMain())
            // These have an Order of their own.
            .filter(file -> !file.path().matches("(examples|benchmarks)/.*"))
            .sorted(Comparator.comparing(SourceFile::name))
            .toList();
    for (SourceFile file : files) {
      if (file.module().equals("spring-boot")
          && file.text().contains("\n@ConfigurationProperties")) {
        RecordDeclaration root = file.tree().getType(0).asRecordDeclaration();
        add(file, prefix(root), root);
      }
    }
  }

  private static String prefix(RecordDeclaration root) {
    return root.getAnnotationByName("ConfigurationProperties")
        .flatMap(annotation -> annotation.findFirst(StringLiteralExpr.class))
        .or(() ->
            root.getFieldByName("PREFIX")
                .flatMap(field -> field.findFirst(StringLiteralExpr.class)))
        .orElseThrow()
        .asString();
  }

  private void add(SourceFile file, String prefix, RecordDeclaration record) {
    for (Parameter component : record.getParameters()) {
      String name = prefix + "." + dashed(component.getNameAsString());
      Matcher container = CONTAINER.matcher(component.getTypeAsString());
      boolean list = container.matches() && container.group(1).equals("List<");
      boolean map = container.matches() && !list;
      String element = list || map ? container.group(2) : component.getTypeAsString();
      Optional<RecordDeclaration> nested = find(file, element, RecordDeclaration.class);
      if (properties.stream().anyMatch(known -> known.name.equals(name))) {
        continue; // two records bind it
      }
      if (nested.isEmpty()) {
        String type = (list ? "list of " : "") + type(file, element);
        properties.add(property(name + (map ? "[name]" : ""), type, record, component));
      } else if (map) {
        properties.add(property(name + ".<id>.*", "as above", record, component));
      } else {
        add(file, name + (list ? "[n]" : ""), nested.get());
      }
    }
  }

  private static String dashed(String name) {
    return name.replaceAll("(?<=[a-z])(?=[A-Z])|_", "-").toLowerCase(Locale.ROOT);
  }

  /** A type that is declared in this file, or else in a file of its name. */
  private <T extends TypeDeclaration<?>> Optional<T> find(
      SourceFile user, String name, Class<T> kind) {
    return Stream.concat(
            Stream.of(user), files.stream().filter(file -> file.name().equals(name + ".java")))
        .flatMap(file -> file.all(kind))
        .filter(type -> type.getNameAsString().equals(name))
        .findFirst();
  }

  private String type(SourceFile file, String type) {
    return switch (type.replaceFirst("<.*", "")) {
      case "String" -> "text";
      case "boolean", "Boolean" -> "boolean";
      case "int", "Integer", "long", "Long", "double", "Double" -> "number";
      case "Duration" -> "duration";
      case "DataSize" -> "size";
      case "Class" -> "class names";
      default ->
          find(file, type, EnumDeclaration.class)
              .orElseThrow(() -> new IllegalArgumentException("A property of unknown type " + type))
              .getEntries()
              .stream()
              .map(constant -> Markdown.code(dashed(constant.getNameAsString())))
              .collect(joining(", "));
    };
  }

  private static Property property(
      String name, String type, RecordDeclaration record, Parameter component) {
    String text =
        record.getJavadoc().stream()
            .flatMap(javadoc -> javadoc.getBlockTags().stream())
            .filter(tag -> tag.getName().orElse("").equals(component.getNameAsString()))
            .map(tag -> Markdown.of(tag.getContent()))
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException(name + " has no @param in its Javadoc"));
    String byDefault =
        component
            .getAnnotationByName("DefaultValue")
            .flatMap(annotation -> annotation.findFirst(StringLiteralExpr.class))
            .map(StringLiteralExpr::asString)
            .or(() -> DEFAULT.matcher(text).results().findFirst().map(found -> found.group(1)))
            .orElse("none");
    return new Property(name, type, byDefault, DEFAULT.matcher(text).replaceFirst(""));
  }

  /** The properties that begin with this prefix, and with no longer one of the page. */
  String table(String prefix, List<String> prefixes) {
    List<String> longer = prefixes.stream().filter(one -> one.length() > prefix.length()).toList();
    return Markdown.table(
        List.of("Property", "Type", "Default", "Meaning"),
        properties.stream()
            .filter(one ->
                one.name.startsWith(prefix) && longer.stream().noneMatch(one.name::startsWith))
            .map(one -> List.of(Markdown.code(one.name), one.type, one.byDefault, one.meaning)));
  }

  String attributes(String annotation) {
    return Markdown.table(
        List.of("Attribute", "Type", "Default", "Meaning"),
        files.stream()
            .filter(file -> file.name().equals(annotation + ".java"))
            .flatMap(file -> file.all(AnnotationMemberDeclaration.class))
            .map(member ->
                List.of(
                    Markdown.code(member.getName()),
                    Markdown.code(member.getType()),
                    member.getDefaultValue().map(Markdown::code).orElse("required"),
                    Markdown.of(member.getJavadoc().orElseThrow().getDescription()))));
  }
}
