// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.io.PrintWriter;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Describes a failure in a line or two. */
public final class CommandExceptionHandler
    implements IExecutionExceptionHandler, IParameterExceptionHandler {
  private final CliSecretMasker secrets;

  public CommandExceptionHandler(CliSecretMasker secrets) {
    this.secrets = secrets;
  }

  @Override
  public int handleParseException(ParameterException wrong, String[] args) {
    if (wrong.getCause() != null) {
      logStackTrace(wrong);
    }
    CommandLine command = wrong.getCommandLine();
    PrintWriter err = command.getErr();
    printError(command, String.valueOf(wrong.getMessage()).replaceFirst("^Error: ", ""));
    Optional<String> meant = findCommandWithSameLetters(wrong);
    if (meant.isPresent()) {
      err.println(
          "Did you mean: " + command.getCommandSpec().qualifiedName() + " " + meant.get() + "?");
    } else {
      UnmatchedArgumentException.printSuggestions(wrong, err);
    }
    command.getCommandSpec().usageMessage().abbreviateSynopsis(true);
    err.println("Usage: " + command.getHelp().synopsis(0).strip());
    err.println("More: " + command.getCommandSpec().qualifiedName() + " --help");
    return ExitStatus.WRONG_USAGE;
  }

  /**
   * Finds the command whose letters were typed in another order. Picocli's suggestions compare
   * pairs of letters, of which such a short word may have none left.
   */
  private static Optional<String> findCommandWithSameLetters(ParameterException wrong) {
    if (!(wrong instanceof UnmatchedArgumentException unmatched)
        || unmatched.getUnmatched().isEmpty()) {
      return Optional.empty();
    }
    int[] typed = unmatched.getUnmatched().getFirst().chars().sorted().toArray();
    return wrong.getCommandLine().getSubcommands().keySet().stream()
        .filter(name -> Arrays.equals(typed, name.chars().sorted().toArray()))
        .findFirst();
  }

  @Override
  public int handleExecutionException(Exception failure, CommandLine command, ParseResult parsed) {
    if (failure instanceof WrongUsage) {
      ParameterException wrong =
          new ParameterException(command, failure.getMessage(), failure.getCause());
      return handleParseException(wrong, new String[0]);
    }
    logStackTrace(failure);
    printError(command, failure.getMessage() == null ? failure.toString() : failure.getMessage());
    return ExitStatus.of(failure);
  }

  /** Logs the stack trace of a failure, which is printed only with {@code --verbose}. */
  public static void logStackTrace(Exception failure) {
    LoggerFactory.getLogger(CommandExceptionHandler.class).info("Details", failure);
  }

  /**
   * Prints an error. Its further lines are indented, so that quoted text cannot pass for other
   * output.
   */
  private void printError(CommandLine command, String message) {
    String shown =
        escapeTypedLineBreaks(command, secrets.hideIn(message))
            .lines()
            .map(CommandOutput::escapeControls)
            .collect(Collectors.joining("\n    "));
    String line = command.getCommandSpec().qualifiedName() + ": " + shown;
    command.getErr().println(command.getColorScheme().errorText(line));
  }

  /** Leaves only the line breaks of the error itself, and none of an argument that it quotes. */
  private static String escapeTypedLineBreaks(CommandLine command, String message) {
    ParseResult parsed = command.getParseResult();
    String shown = message;
    for (String argument : parsed == null ? List.<String>of() : parsed.originalArgs()) {
      String value = argument.replaceFirst("^--[\\w-]+=", "");
      if (!value.isBlank()) {
        shown = shown.replace(value, CommandOutput.escapeControls(value));
      }
    }
    return shown;
  }
}
