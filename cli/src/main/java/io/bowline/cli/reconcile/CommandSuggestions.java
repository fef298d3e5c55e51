// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.engine.ShellWords;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Writes the commands to run next for a POSIX shell, with the arguments that the user has typed. An
 * address that may contain a secret is replaced by the variable that the runbooks have for it.
 */
final class CommandSuggestions {
  private static final Set<String> OPTIONS_OF_ONE_RUN =
      Set.of("--resend", "--include-passed", "--dry-run", "--json", "--verbose");
  private static final Set<String> OPTIONS_OF_STORE =
      Set.of("--store-user", "--store-password-file");

  private final ParseResult typed;
  private final CommandOutput output;
  private final Findings findings;

  CommandSuggestions(ParseResult typed, CommandOutput output, Findings findings) {
    this.findings = findings;
    this.typed = typed;
    this.output = output;
  }

  /**
   * Repeats the typed comparison with further words. A {@code --since} among them replaces the
   * typed one.
   */
  String reconcile(String... further) {
    return reconcile(List.of(further), List.of(further));
  }

  /** Repeats the typed comparison for everything from a time on. */
  String reconcileFrom(long millis) {
    return reconcile(
        List.of("--since", Instant.ofEpochMilli(millis).toString()), List.of("--since", "--until"));
  }

  private String reconcile(List<String> added, List<String> leftOut) {
    List<String> words =
        new ArrayList<>(
            List.of("bowline reconcile", address(argument(0), "BROKER"), storeAndNames()));
    words.addAll(options(name -> !OPTIONS_OF_ONE_RUN.contains(name) && !leftOut.contains(name)));
    words.addAll(added);
    return String.join(" ", words);
  }

  String gaps() {
    List<String> words = new ArrayList<>(List.of("bowline gaps", storeAndNames()));
    words.addAll(options(OPTIONS_OF_STORE::contains));
    return String.join(" ", words);
  }

  String dismiss(List<String> gapIds, String reason) {
    List<String> words = new ArrayList<>(List.of("bowline gap dismiss", storeAndNames()));
    words.addAll(options(OPTIONS_OF_STORE::contains));
    gapIds.forEach(id -> words.add("--id " + id));
    words.add("--reason " + ShellWords.quote(reason));
    return String.join(" ", words);
  }

  /** Masks the secrets in the text of a failure. */
  String hideSecrets(String text) {
    return String.valueOf(output.hideSecrets(text));
  }

  private String storeAndNames() {
    return String.join(
        " ",
        address(argument(1), "STORE"),
        ShellWords.quote(findings.topic),
        ShellWords.quote(findings.group));
  }

  private String argument(int index) {
    return typed.matchedPositionalValue(index, "");
  }

  private String address(String address, String variable) {
    return address.equals(hideSecrets(address))
        ? ShellWords.quote(address)
        : "\"$" + variable + "\"";
  }

  private List<String> options(Predicate<String> isWanted) {
    List<String> words = new ArrayList<>();
    for (OptionSpec option : typed.matchedOptionsSet()) {
      String name = option.longestName();
      if (isWanted.test(name) && option.arity().max() == 0) {
        words.add(name);
      } else if (isWanted.test(name)) {
        option.originalStringValues().forEach(value -> words.add(name + " " + show(name, value)));
      }
    }
    return words;
  }

  private String show(String option, String value) {
    return switch (option) {
      case "--outbox-store" -> address(value, variableOfOutboxStore(value));
      // A typed time may lack its zone, or be counted from now.
      case "--since" -> findings.request.since().orElseThrow().toString();
      case "--until" -> findings.request.until().orElseThrow().toString();
      case "--property" -> ShellWords.quote(hideSecrets(value));
      default -> ShellWords.quote(value);
    };
  }

  private String variableOfOutboxStore(String address) {
    int index = typed.matchedOption("--outbox-store").originalStringValues().indexOf(address);
    return index == 0 ? "OUTBOX_STORE" : "OUTBOX_STORE_" + (index + 1);
  }
}
