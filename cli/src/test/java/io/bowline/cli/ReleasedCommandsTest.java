// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.terminal.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Scripts written for the released program may continue with its commands and options. */
final class ReleasedCommandsTest {
  private static final String REQUIRED = ", required";

  private final Set<String> today = new TreeSet<>();

  @Test
  void commandsAcceptTheirReleasedOptions() throws IOException {
    today.add("variable " + Terminal.BROKER_PASSWORD_VARIABLE);
    today.add("variable " + Terminal.STORE_PASSWORD_VARIABLE);
    describe(Main.commandLine(Terminal.system()));
    Set<String> released = Released.compare("commands.txt", today, ReleasedCommandsTest::optional);
    List<String> demanded =
        today.stream()
            .filter(line -> line.endsWith(REQUIRED) && !released.contains(line))
            .filter(line -> released.contains(line.replaceFirst(" [-\\[].*", "")))
            .toList();
    assertEquals(List.of(), demanded, "Released commands demand what no script gives them yet");
  }

  /** An argument that has become optional accepts all that it did. */
  private static String optional(String line) {
    return line.replace("takes 1..*" + REQUIRED, "takes 0..*").replace(REQUIRED, "");
  }

  /** A line for each command, each name of an option, and each place of an argument. */
  private void describe(CommandLine command) {
    String name = command.getCommandSpec().qualifiedName();
    today.add(name);
    for (OptionSpec option : command.getCommandSpec().options()) {
      String alone = option.fallbackValue().isEmpty() ? "" : ", alone " + option.fallbackValue();
      for (String one : option.names()) {
        today.add(name + " " + one + ": " + taken(option) + alone + demanded(option));
      }
    }
    for (PositionalParamSpec argument : command.getCommandSpec().positionalParameters()) {
      today.add(name + " [" + argument.index() + "]: " + taken(argument) + demanded(argument));
    }
    command.getSubcommands().values().forEach(this::describe);
  }

  private static String taken(ArgSpec argument) {
    Object initial = argument.initialValue();
    String value = argument.defaultValue() == null ? "" + initial : argument.defaultValue();
    // The initial value of a required argument is never used, and may be the present time.
    boolean isNothing =
        !demanded(argument).isEmpty() || Set.of("", "null", "false", "[]", "{}").contains(value);
    return "takes " + argument.arity() + (isNothing ? "" : ", default " + value);
  }

  /** Of the options of a group one is enough, so that another one more demands nothing. */
  private static String demanded(ArgSpec argument) {
    return argument.required() && argument.group() == null ? REQUIRED : "";
  }
}
