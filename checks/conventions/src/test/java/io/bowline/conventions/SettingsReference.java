// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.joining;

import com.github.javaparser.ast.body.MethodDeclaration;
import com.github.javaparser.ast.body.TypeDeclaration;
import com.github.javaparser.javadoc.JavadocBlockTag;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The settings of builders, from their Javadoc. A setting is a method that returns its own type.
 */
final class SettingsReference {
  private static final Pattern DEFAULT = Pattern.compile(" ?The default is (.+?)\\.(?= |<br>|$)");

  private final Map<String, TypeDeclaration<?>> types = new TreeMap<>();

  SettingsReference(List<SourceFile> files) {
    files.stream()
        .filter(file -> file.isJava() && file.isMain() && !file.path().contains("/engine/"))
        .filter(file -> file.module().matches("core|(stores|codecs)/.*"))
        .filter(file -> file.text().contains("\npublic "))
        .forEach(file -> file.tree().getTypes().forEach(type -> add("", type)));
  }

  private void add(String outer, TypeDeclaration<?> type) {
    if (type.isPublic()) {
      String name = outer + type.getName();
      types.put(name, type);
      type.getMembers()
          .forEach(member -> member.ifTypeDeclaration(inner -> add(name + ".", inner)));
    }
  }

  /** The types that the reference must list: builders, and others that state a default. */
  Stream<String> builders() {
    return types.keySet().stream()
        .filter(name -> name.endsWith("Builder") || settings(name).anyMatch(this::statesDefault));
  }

  private TypeDeclaration<?> type(String name) {
    return Optional.ofNullable(types.get(name))
        .orElseThrow(() -> new IllegalArgumentException("There is no public type " + name));
  }

  private Stream<MethodDeclaration> settings(String name) {
    TypeDeclaration<?> type = type(name);
    return type.getMethods().stream()
        .filter(method -> method.isPublic())
        .filter(method -> method.getTypeAsString().matches(type.getName() + "(<.*>)?"))
        .filter(method -> !method.getJavadocComment().toString().contains("@hidden"))
        .filter(method -> !method.isStatic() || statesDefault(method));
  }

  private boolean statesDefault(MethodDeclaration method) {
    return DEFAULT.matcher(description(method)).find();
  }

  private static String description(MethodDeclaration method) {
    return method.getJavadoc().map(javadoc -> Markdown.of(javadoc.getDescription())).orElse("");
  }

  String table(String type) {
    return Markdown.table(
        List.of("Setting", "Default", "Meaning"), settings(type).map(SettingsReference::row));
  }

  private static List<String> row(MethodDeclaration method) {
    String signature =
        method.getParameters().stream()
            .map(one -> one.getType() + (one.isVarArgs() ? "... " : " ") + one.getName())
            .collect(joining(", ", method.getName() + "(", ")"));
    String tags =
        method.getJavadoc().stream()
            .flatMap(javadoc -> javadoc.getBlockTags().stream())
            .map(SettingsReference::sentence)
            .collect(joining());
    String meaning = DEFAULT.matcher(description(method)).replaceFirst("") + tags;
    return List.of(Markdown.code(signature), defaultOf(method), meaning);
  }

  private static String defaultOf(MethodDeclaration method) {
    return DEFAULT
        .matcher(description(method))
        .results()
        .findFirst()
        .map(one -> one.group(1))
        .orElse("–");
  }

  private static String sentence(JavadocBlockTag tag) {
    String name = Markdown.code(tag.getName().orElse(""));
    return switch (tag.getTagName()) {
      case "param" -> "<br>" + name + ": " + Markdown.of(tag.getContent()) + ".";
      case "throws" -> "<br>Throws " + name + " " + Markdown.of(tag.getContent()) + ".";
      default -> "";
    };
  }

  /** The settings without a default. The criteria of a replay, which select, have none. */
  Stream<Finding> withoutDefault(String type) {
    return settings(type)
        .filter(method -> !statesDefault(method) && !description(method).startsWith("Selects "))
        .map(method ->
            new Finding(
                type + "." + method.getName(),
                "a setting without a default",
                "Add \"The default is X.\" to its Javadoc"));
  }

  /** The public constants {@code DEFAULT_…} whose value no setting of their type states. */
  Stream<Finding> unstatedConstants(String name) {
    if (!type(name).isTopLevelType()) {
      return Stream.empty();
    }
    String stated =
        settings(name).map(SettingsReference::defaultOf).collect(joining(" ", " ", " "));
    List<Finding> findings = new ArrayList<>();
    try {
      for (Field field :
          Class.forName(type(name).getFullyQualifiedName().orElseThrow()).getFields()) {
        if (field.getName().startsWith("DEFAULT_")) {
          String value = inWords(field.get(null));
          if (!Pattern.compile(" " + Pattern.quote(value) + ",? ").matcher(stated).find()) {
            findings.add(
                new Finding(
                    name + "." + field.getName(),
                    "no setting has the default " + value,
                    "Correct the Javadoc"));
          }
        }
      }
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("Reading the constants of " + name, failure);
    }
    return findings.stream();
  }

  private static String inWords(Object value) {
    if (value instanceof Duration span) {
      if (span.toDays() > 1) {
        return span.toDays() + " days";
      } else if (span.toMinutes() > 0) {
        return span.toHours() > 0 ? span.toHours() + " h" : span.toMinutes() + " min";
      }
      return span.toSeconds() > 0 ? span.toSeconds() + " s" : span.toMillis() + " ms";
    } else if (value instanceof Long bytes && bytes % (1 << 20) == 0) {
      return (bytes >> 20) + " MiB";
    }
    boolean whole = value instanceof Integer || value instanceof Long;
    return whole
        ? String.format(Locale.ROOT, "%,d", ((Number) value).longValue())
        : value.toString();
  }
}
