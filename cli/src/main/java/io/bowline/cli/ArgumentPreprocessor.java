// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.cli.topics.SendCommand;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Expands {@code @FILE} arguments and checks the encoding, so that a command receives exactly the
 * text that the user typed.
 */
final class ArgumentPreprocessor {
  /**
   * The labels of the positional parameters whose value is free text, and so is never expanded as
   * an {@code @FILE}.
   */
  private static final Set<String> FREE_TEXT_LABELS = Set.of("BODY", "KEY", "ID");

  private final List<String> expandedWords = new ArrayList<>();
  private CommandSpec currentCommand;
  private int nextPositionalIndex;
  private boolean expectsOptionValue;
  private boolean optionsEnded;

  private ArgumentPreprocessor(CommandSpec currentCommand) {
    this.currentCommand = currentCommand;
  }

  /**
   * Replaces each {@code @FILE} by the words in that file, except where it is a body, a key, an id
   * or the value of an option. The parser would replace those too.
   */
  static List<String> expandAtFiles(CommandLine program, String... typed) {
    ArgumentPreprocessor arguments = new ArgumentPreprocessor(program.getCommandSpec());
    for (String word : typed) {
      boolean file = word.startsWith("@") && !arguments.isNextWordFreeText();

      if (file && isUtf16(word.substring(1))) {
        throw new ParameterException(
            arguments.currentCommand.commandLine(),
            "The file %s is saved as UTF-16: save it as UTF-8".formatted(word.substring(1)));
      }
      (file ? readAtFile(word) : List.of(word)).forEach(arguments::addWord);
    }
    return rewriteSubcommandHelp(program, arguments.expandedWords);
  }

  /**
   * Rewrites {@code help GROUP ACTION} as {@code GROUP ACTION --help}. The parser's own {@code
   * help} reads one word, and would describe the whole group.
   */
  private static List<String> rewriteSubcommandHelp(CommandLine program, List<String> words) {
    boolean asked = words.size() == 3 && words.get(0).equals("help");
    CommandLine group = asked ? program.getSubcommands().get(words.get(1)) : null;
    return group != null && group.getSubcommands().containsKey(words.get(2))
        ? List.of(words.get(1), words.get(2), "--help")
        : words;
  }

  /** Looks for a byte order mark or a zero byte. A pipe is left alone: it can be read only once. */
  private static boolean isUtf16(String path) {
    if (!new File(path).isFile()) {
      return false;
    }
    try (InputStream in = new FileInputStream(path)) {
      int first = in.read();
      return first >= 0xfe || first == 0 || in.read() == 0;
    } catch (IOException unreadable) {
      return false; // the parser then takes the word literally
    }
  }

  private static List<String> readAtFile(String word) {
    return new CommandLine(CommandSpec.create())
        .setUnmatchedArgumentsAllowed(true).parseArgs(word).expandedArgs().stream()
            .map(read -> read.replaceFirst("^\ufeff", "")) // the byte order mark of the file
            .toList();
  }

  private boolean isNextWordFreeText() {
    return expectsOptionValue
        || currentCommand.positionalParameters().stream()
            .anyMatch(
                one ->
                    one.index().contains(nextPositionalIndex)
                        && FREE_TEXT_LABELS.contains(one.paramLabel()));
  }

  private void addWord(String word) {
    expandedWords.add(word);
    CommandLine subcommand = currentCommand.subcommands().get(word);
    if (expectsOptionValue) {
      expectsOptionValue = false;
    } else if (!optionsEnded && word.startsWith("--")) {
      OptionSpec option = currentCommand.optionsMap().get(word);
      expectsOptionValue = option != null && option.arity().min() > 0;
      optionsEnded = word.equals("--");
    } else if (subcommand != null) {
      currentCommand = subcommand.getCommandSpec();
    } else {
      nextPositionalIndex++;
    }
  }

  /**
   * Refuses arguments in which Java has replaced bytes by U+FFFD. Under UTF-8 only {@code send}
   * does so, since other commands may be asked for a stored key that has this character.
   */
  static void requireValidEncoding(ParseResult parsed) {
    List<CommandLine> commands = parsed.asCommandLineList();
    CommandLine command = commands.get(commands.size() - 1);
    String encoding = System.getProperty("sun.jnu.encoding", "UTF-8");
    boolean strict = !encoding.equals("UTF-8") || command.getCommand() instanceof SendCommand;
    if (strict && parsed.expandedArgs().stream().anyMatch(word -> word.indexOf('\ufffd') >= 0)) {
      throw new ParameterException(
          command,
          "An argument is garbled: it is not valid in %s, the encoding of this process. Write it in UTF-8, and set LC_ALL=C.UTF-8"
              .formatted(encoding));
    }
  }
}
