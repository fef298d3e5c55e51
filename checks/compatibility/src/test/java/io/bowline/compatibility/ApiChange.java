// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import io.bowline.engine.Internal;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiConstructor;
import japicmp.model.JApiField;
import japicmp.model.JApiHasAccessModifier;
import japicmp.model.JApiMethod;
import java.lang.reflect.Modifier;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javassist.CtClass;
import javassist.CtField;
import javassist.CtMember;
import javassist.NotFoundException;

/**
 * A change of a public or protected class or member that breaks programs.
 *
 * @param what the class or member, and what happened to it
 * @param effect how it breaks them
 * @param remedy what to do instead
 */
record ApiChange(String what, String effect, String remedy) {
  private static final String INTERNAL = Internal.class.getName();

  /**
   * The classes of the command line that 0.3 made public. Its others are no API: scripts depend on
   * its commands and answers, which have tests of their own.
   */
  private static final Pattern RELEASED_COMMAND_LINE =
      Pattern.compile(
          "io\\.bowline\\.cli\\.(Main|console\\.(Console|ConsoleSettings|Store)"
              + "|repair\\.(KeyRepair|Operator|OutboxRepair|ReportedGaps)"
              + "|text\\.(BodyText|Spans))(\\$.*)?");

  /** Whether a class of this name may be API. Packages named engine, and those below, are not. */
  static boolean mayBeApi(String name) {
    return !name.contains(".engine.")
        && (!name.startsWith("io.bowline.cli.") || RELEASED_COMMAND_LINE.matcher(name).matches());
  }

  /** Those of a class; a removed class is one change, whatever it had. */
  static Stream<ApiChange> of(JApiClass type) {
    String name = type.getFullyQualifiedName();
    if (!mayBeApi(name) || !wasOpen(type)) {
      return Stream.empty();
    }
    Stream<ApiChange> own = of(name, type);
    if (type.getChangeStatus() == JApiChangeStatus.REMOVED) {
      return own;
    }
    Stream<ApiChange> parents =
        Stream.concat(Stream.of(type.getSuperclass()), type.getInterfaces().stream())
            .flatMap(parent -> of(name, parent));
    Stream<ApiChange> methods =
        Stream.concat(type.getConstructors().stream(), type.getMethods().stream())
            .filter(ApiChange::wasOpenMember)
            .flatMap(method -> of(name + "#" + signature(method), method));
    Stream<ApiChange> fields =
        type.getFields().stream()
            .filter(ApiChange::wasOpenMember)
            .flatMap(field -> of(name + "#" + field.getName(), field));
    return Stream.of(own, parents, methods, fields, hidden(type), constants(type), texts(type))
        .flatMap(changes -> changes)
        .distinct();
  }

  /**
   * Whether programs could use a class: also what is public in a class that is not, they cannot.
   */
  private static boolean wasOpen(JApiClass type) {
    try {
      CtClass old = type.getOldClass().orElse(null);
      while (old != null && isOpen(old.getModifiers()) && !old.hasAnnotation(INTERNAL)) {
        old = old.getDeclaringClass();
      }
      return old == null;
    } catch (NotFoundException e) {
      throw new IllegalStateException("The class around " + type.getFullyQualifiedName(), e);
    }
  }

  private static boolean isOpen(int modifiers) {
    return (modifiers & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0;
  }

  /** Whether programs could use a member, or there was none. */
  private static boolean wasOpenMember(JApiHasAccessModifier member) {
    return released(member).filter(old -> old.hasAnnotation(INTERNAL)).isEmpty()
        && member
            .getAccessModifier()
            .getOldModifier()
            .filter(old -> old != AccessModifier.PUBLIC && old != AccessModifier.PROTECTED)
            .isEmpty();
  }

  private static Optional<? extends CtMember> released(JApiHasAccessModifier member) {
    if (member instanceof JApiMethod method) {
      return method.getOldMethod();
    }
    return member instanceof JApiConstructor constructor
        ? constructor.getOldConstructor()
        : ((JApiField) member).getOldFieldOptional();
  }

  private static Stream<ApiChange> of(String where, JApiCompatibility element) {
    return element.getCompatibilityChanges().stream()
        .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
        // It breaks only a class that inherits another default body of the same method.
        .filter(
            change -> change.getType() != JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT)
        .map(change -> of(where, change));
  }

  private static ApiChange of(String where, JApiCompatibilityChange change) {
    String happened = change.getType().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    String effect =
        change.isBinaryCompatible()
            ? "programs that call or implement it do not compile any more"
            : "compiled programs that use it fail with a LinkageError";
    String remedy = "restore the released declaration, and put the new one beside it";
    if (happened.contains("removed")) {
      remedy = "keep it, marked @Deprecated, and let it call what replaces it";
    } else if (happened.contains("added")) {
      remedy = "give it a default body";
    }
    return new ApiChange(where + ": " + happened, effect, remedy);
  }

  /** The library does not report these. */
  private static Stream<ApiChange> hidden(JApiClass type) {
    return type.getFields().stream()
        .filter(ApiChange::wasOpenMember)
        .filter(field -> field.getChangeStatus() == JApiChangeStatus.MODIFIED)
        .filter(field -> field.getNewFieldOptional().filter(ApiChange::isHidden).isPresent())
        .map(
            field ->
                new ApiChange(
                    type.getFullyQualifiedName()
                        + "#"
                        + field.getName()
                        + ": field less accessible",
                    "programs that use it do not compile any more",
                    "restore the released declaration"));
  }

  private static boolean isHidden(CtField field) {
    return !isOpen(field.getModifiers());
  }

  private static String signature(JApiBehavior method) {
    return method.getParameters().stream()
        .map(parameter -> parameter.getType().replaceFirst(".*\\.", ""))
        .collect(Collectors.joining(", ", method.getName() + "(", ")"));
  }

  /** To the library a new constant is a new field, which is harmless. */
  private static Stream<ApiChange> constants(JApiClass type) {
    String name = type.getFullyQualifiedName();
    boolean isOld = type.getOldClass().filter(CtClass::isEnum).isPresent();
    return type.getFields().stream()
        .filter(field -> isOld && field.getChangeStatus() == JApiChangeStatus.NEW)
        .filter(field -> name.equals(field.getType().getNewValue()))
        .map(
            field ->
                new ApiChange(
                    name + "#" + field.getName() + ": enum constant added",
                    "a switch expression over all constants does not compile any more",
                    "return it only from new methods, and what is closest to it from old ones"));
  }

  /** Names of headers and properties: the compiler copies them into the programs that use them. */
  private static Stream<ApiChange> texts(JApiClass type) {
    return type.getFields().stream()
        .filter(ApiChange::wasOpenMember)
        .filter(field -> field.getChangeStatus() != JApiChangeStatus.NEW)
        .filter(field -> text(field.getOldFieldOptional()).isPresent())
        .filter(
            field -> !text(field.getOldFieldOptional()).equals(text(field.getNewFieldOptional())))
        .map(
            field ->
                new ApiChange(
                    type.getFullyQualifiedName() + "#" + field.getName() + ": text changed",
                    "compiled programs keep the text "
                        + text(field.getOldFieldOptional()).orElseThrow(),
                    "keep the text, and put the new one beside it"));
  }

  private static Optional<Object> text(Optional<CtField> field) {
    return field
        .filter(one -> (one.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
        .map(CtField::getConstantValue)
        .filter(String.class::isInstance);
  }

  @Override
  public String toString() {
    return what + "\n    Effect: " + effect + "\n    Instead: " + remedy;
  }
}
