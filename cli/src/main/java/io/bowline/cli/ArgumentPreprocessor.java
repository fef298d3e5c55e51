// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.cli.ArgumentFileReader.Comment;
import io.bowline.cli.ArgumentFileReader.Token;
import io.bowline.cli.ArgumentFileReader.Word;
import io.bowline.cli.topics.SendCommand;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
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

  /** The labels of the positional parameters whose value never begins with {@code @}. */
  private static final Set<String> ADDRESS_LABELS = Set.of("ADDRESS", "STORE", "OLD", "NEW");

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
      if (arguments.isNextWordFreeText()) {
        arguments.addWord(word);
      } else {
        arguments.addOrExpand(word, new HashSet<>());
      }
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

  /**
   * Adds the word, or the words of the file that it names. A leading {@code @@} stands for one
   * {@code @}. No file is read twice, since files may name each other.
   */
  private void addOrExpand(String word, Set<File> filesRead) {
    if (word.startsWith("@@")) {
      addWord(word.substring(1));
      return;
    }
    File file = word.startsWith("@") && word.length() > 1 ? new File(word.substring(1)) : null;
    if (file == null || (!file.canRead() && mayNextWordBeginWithAtSign())) {
      addWord(word);
    } else if (filesRead.add(file.getAbsoluteFile())) {
      addWordsOf(file, filesRead);
    }
  }

  private void addWordsOf(File file, Set<File> filesRead) {
    for (Token token : readTokens(file)) {
      switch (token) {
        case Word word -> addOrExpand(word.text(), filesRead);
        case Comment comment when expectsOptionValue ->
            throw unreadable(
                file,
                "line %s has a comment where the value of %s is due. Put a value that begins with # in quotes, or move the comment"
                    .formatted(comment.line(), expandedWords.getLast()));
        case Comment _ -> {}
      }
    }
  }

  private List<Token> readTokens(File file) {
    try {
      return ArgumentFileReader.read(file);
    } catch (IOException failure) {
      throw unreadable(file, String.valueOf(failure.getMessage()));
    }
  }

  private ParameterException unreadable(File file, String cause) {
    return new ParameterException(
        currentCommand.commandLine(),
        "The arguments in the file %s cannot be read: %s".formatted(file, cause));
  }

  private boolean isNextWordFreeText() {
    return expectsOptionValue || nextPositionalLabels().anyMatch(FREE_TEXT_LABELS::contains);
  }

  /** Whether a word that names no file can be meant literally, as the name of a topic can. */
  private boolean mayNextWordBeginWithAtSign() {
    return expectsOptionValue
        || nextPositionalLabels().anyMatch(label -> !ADDRESS_LABELS.contains(label));
  }

  private Stream<String> nextPositionalLabels() {
    return currentCommand.positionalParameters().stream()
        .filter(one -> one.index().contains(nextPositionalIndex))
        .map(PositionalParamSpec::paramLabel);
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
    CommandLine command = commands.getLast();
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
