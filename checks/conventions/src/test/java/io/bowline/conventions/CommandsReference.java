// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.bowline.cli.Main;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The commands and their options, from the model that also prints {@code bowline help}. */
final class CommandsReference {
  /** An argument or option that this many commands share is explained once. */
  private static final int COMMON_FROM = 6;

  private final List<CommandSpec> commands = below(program().getCommandSpec()).toList();
  private final List<List<String>> common =
      commands.stream()
          .flatMap(command -> command.args().stream().map(CommandsReference::row))
          .collect(groupingBy(row -> row, LinkedHashMap::new, counting()))
          .entrySet()
          .stream()
          .filter(uses -> uses.getValue() >= COMMON_FROM)
          .map(Map.Entry::getKey)
          .sorted(Comparator.comparing(row -> row.getFirst()))
          .toList();

  /** By reflection, because the model is no part of the public API. */
  private static CommandLine program() {
    try {
      Class<?> terminal = Class.forName("io.bowline.cli.terminal.Terminal");
      Method system = terminal.getDeclaredMethod("system");
      Method commandLine = Main.class.getDeclaredMethod("commandLine", terminal, String[].class);
      system.setAccessible(true);
      commandLine.setAccessible(true);
      return (CommandLine) commandLine.invoke(null, system.invoke(null), new String[0]);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("Building the model of the command line", failure);
    }
  }

  private static Stream<CommandSpec> below(CommandSpec parent) {
    return parent.subcommands().values().stream()
        .map(CommandLine::getCommandSpec)
        .distinct()
        .filter(command -> !command.helpCommand() && !command.usageMessage().hidden())
        .flatMap(command -> Stream.concat(Stream.of(command), below(command)));
  }

  String part(String name) {
    return switch (name) {
      case "overview" -> overview();
      case "common options" -> Markdown.table(List.of("Argument", "Meaning"), common.stream());
      case "commands" -> commands.stream().map(this::section).collect(joining("\n"));
      default -> throw new IllegalArgumentException("The command line has no part " + name);
    };
  }

  private String overview() {
    return Markdown.table(
        List.of("Command", "Purpose"),
        commands.stream()
            .filter(command -> command.subcommands().isEmpty())
            .map(command ->
                List.of(
                    "[`%s`](#%s)"
                        .formatted(
                            command.qualifiedName().replace("bowline ", ""),
                            command.qualifiedName("-")),
                    firstSentence(description(command)))));
  }

  private static String firstSentence(String text) {
    return text.replaceFirst("(?<=\\.) .*", "");
  }

  private static String description(CommandSpec command) {
    return String.join(" ", command.usageMessage().description());
  }

  private String section(CommandSpec command) {
    String notes =
        String.join("\n", command.usageMessage().footer()).replaceFirst("^\n+", "").stripIndent();
    return "### %s\n\n%s\n".formatted(command.qualifiedName(), description(command))
        + (command.subcommands().isEmpty() ? arguments(command) : "")
        + (notes.isEmpty() ? "" : "\n```text\n" + notes + "\n```\n");
  }

  private String arguments(CommandSpec command) {
    List<OptionSpec> options =
        command.options().stream()
            .filter(option -> !option.hidden())
            .sorted(Comparator.comparing(OptionSpec::longestName))
            .toList();
    Stream<String> plain =
        Stream.concat(
                command.positionalParameters().stream(), options.stream().filter(ArgSpec::required))
            .filter(argument -> argument.group() == null)
            .map(CommandsReference::label);
    String synopsis =
        Stream.concat(
                plain,
                command.argGroups().stream().map(group -> group.synopsis().replace('=', ' ')))
            .collect(joining(" ", command.qualifiedName() + " ", " [OPTION…]"));
    List<List<String>> own =
        Stream.concat(command.positionalParameters().stream(), options.stream())
            .map(CommandsReference::row)
            .filter(row -> !common.contains(row))
            .toList();
    String table =
        own.isEmpty() ? "" : Markdown.table(List.of("Argument", "Meaning"), own.stream()) + "\n";
    String shared =
        options.stream()
            .filter(option -> common.contains(row(option)))
            .map(option -> Markdown.code(option.longestName()))
            .collect(joining(", "));
    return "\n`%s`\n\n%sIt takes these [common options](#common-arguments-and-options): %s.\n"
        .formatted(synopsis, table, shared);
  }

  private static List<String> row(ArgSpec argument) {
    return List.of(Markdown.code(label(argument)), String.join(" ", argument.description()));
  }

  private static String label(ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      String value =
          option.arity().min() == 0 ? "[" + option.paramLabel() + "]" : option.paramLabel();
      return option.longestName() + (option.arity().max() == 0 ? "" : " " + value);
    }
    String label = argument.paramLabel() + (argument.isMultiValue() ? "…" : "");
    return argument.arity().min() == 0 ? "[" + label + "]" : label;
  }
}
