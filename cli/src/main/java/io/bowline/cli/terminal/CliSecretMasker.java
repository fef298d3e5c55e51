// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The secrets that this process was given, and their removal from what it prints. It works by
 * value, since drivers and clients quote them in texts of any form. Thread-safe.
 */
public final class CliSecretMasker {
  private static final String MASK = "***";

  /** A secret with fewer characters is hidden only as a whole word, or no text would be legible. */
  private static final int MIN_SUBSTRING_MATCH_CHARS = 6;

  private static final Pattern ADDRESS_INDICATOR = Pattern.compile(":/|jdbc:");

  private final Map<String, Pattern> patternsBySecret = new ConcurrentHashMap<>();

  /** Adds a secret, also in the forms that it takes in addresses and quotations. */
  public void add(String secret) {
    secret
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .forEach(this::addWithEncodedVariants);
  }

  private void addWithEncodedVariants(String secret) {
    String encoded = URLEncoder.encode(secret, UTF_8);
    List<String> forms =
        List.of(
            secret,
            encoded,
            encoded.replace("+", "%20"),
            secret.replace("\\", "\\\\").replace("\"", "\\\""),
            secret.replace("\\", "\\\\").replace("\"", "\"\""));
    forms.forEach(form -> patternsBySecret.computeIfAbsent(form, CliSecretMasker::toPattern));
  }

  /**
   * Matches a secret in any case, since parsers change the case of what they take for a host or a
   * name.
   */
  private static Pattern toPattern(String secret) {
    String quoted = Pattern.quote(secret);
    return Pattern.compile(
        secret.length() < MIN_SUBSTRING_MATCH_CHARS
            ? "(?<!\\p{Alnum})" + quoted + "(?!\\p{Alnum})"
            : quoted,
        Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE);
  }

  /** Adds the secrets in the arguments of a command, which need not be valid. */
  public void addSecretsInArguments(List<String> arguments) {
    SecretDetector.findInArguments(arguments).forEach(this::add);
  }

  /** Adds the secrets in a setting of a client. */
  public void addSecretsInSetting(String name, String value) {
    SecretDetector.findInText(name + "=" + value).forEach(this::add);
    if (value.isEmpty() && !name.contains(".")) {
      // A name without a value may be the content of a password file that was read as settings.
      add(name);
    }
  }

  /** Masks every known secret in an error, a remark or a log line. */
  public String hideIn(String diagnostic) {
    return maskMatches(diagnostic, (_, _) -> true);
  }

  /**
   * Masks the secrets of the addresses in a command's result. A topic or a key that equals a
   * password stays, since scripts read it.
   */
  String hideInAddresses(String result) {
    return ADDRESS_INDICATOR.matcher(result).find()
        ? maskMatches(result, CliSecretMasker::isCredential)
        : result;
  }

  private static boolean isCredential(String text, MatchResult found) {
    boolean introduced = found.start() > 0 && ":=?;".indexOf(text.charAt(found.start() - 1)) >= 0;
    return (introduced && !text.startsWith("://", found.end()))
        || text.startsWith("@", found.end());
  }

  /**
   * Replaces the secrets in a text by asterisks. Secrets may overlap, so all are found before any
   * is replaced.
   */
  private String maskMatches(String text, BiPredicate<String, MatchResult> applies) {
    BitSet secret = new BitSet();
    for (Pattern pattern : patternsBySecret.values()) {
      for (Matcher found = pattern.matcher(text); found.find(); ) {
        if (applies.test(text, found)) {
          secret.set(found.start(), found.end());
        }
      }
    }
    StringBuilder shown = new StringBuilder();
    int from = 0;
    for (int start = secret.nextSetBit(0); start >= 0; start = secret.nextSetBit(from)) {
      shown.append(text, from, start).append(MASK);
      from = secret.nextClearBit(start);
    }
    return shown.append(text, from, text.length()).toString();
  }
}
