// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextFileReader;
import io.bowline.engine.PercentEncoder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A password that is not part of the address.
 *
 * @param text the password
 * @param givenByArgument whether it was given by an argument, and so must be used
 */
public record Password(String text, boolean givenByArgument) {

  /**
   * Reads a password from a file, or otherwise from an environment variable.
   *
   * @throws IllegalArgumentException if the file cannot be read or contains no password
   */
  static Optional<Password> read(@Nullable Path file, @Nullable String environmentValue) {
    if (file != null) {
      return Optional.of(new Password(readFromFile(file), true));
    }
    return Optional.ofNullable(environmentValue)
        .filter(text -> !text.isEmpty())
        .map(text -> new Password(text, false));
  }

  /** Reads the password, and registers it as a secret, so that it is masked in all output. */
  static Optional<Password> readAndRegisterSecret(
      @Nullable Path file, String variableName, Terminal terminal) {
    if (file != null && !Files.exists(file)) {
      // The user may have typed the password as the path.
      terminal.secrets().add(file.toString());
    }
    Optional<Password> password = read(file, terminal.environment().get(variableName));
    password.ifPresent(found -> terminal.secrets().add(found.text));
    if (file != null && password.orElseThrow().hasStrayBlanks()) {
      terminal
          .err()
          .printf(
              "The password in file %s has a line break, or a blank at one end. These count as part"
                  + " of it.%n",
              file);
    } else if (password.filter(Password::endsWithLineBreak).isPresent()) {
      terminal
          .err()
          .printf(
              "The password in %s ends with a line break, which counts as part of it.%n",
              variableName);
    }
    return password;
  }

  private boolean endsWithLineBreak() {
    return text.endsWith("\n") || text.endsWith("\r");
  }

  private boolean hasStrayBlanks() {
    return !text.equals(text.strip()) || text.lines().count() > 1;
  }

  private static String readFromFile(Path file) {
    try {
      String text = TextFileReader.read(file).replaceFirst("\\R[\\h\\v]*+\\z", "");
      if (text.isEmpty()) {
        throw new IllegalArgumentException("There is no password in file " + file);
      }
      return text;
    } catch (IOException unreadable) {
      throw new IllegalArgumentException(
          "The password cannot be read from file " + file + ": " + unreadable, unreadable);
    }
  }

  /**
   * Adds this password to the user in an address. An address that has a password or no user is
   * returned unchanged, unless the password was given by an argument.
   *
   * @param allowsMissingUser whether a password without a user is possible, as with Redis
   * @throws IllegalArgumentException if the password was given by an argument and cannot be used
   */
  String addToAddress(String address, boolean allowsMissingUser) {
    int start = address.indexOf("://") + 3;
    int end = start;
    while (end < address.length() && "/?".indexOf(address.charAt(end)) < 0) {
      end++;
    }
    String authority = address.substring(start, end);
    int at = authority.lastIndexOf('@');
    String user = at < 0 ? "" : authority.substring(0, at);
    if (user.contains(":")) {
      return keepAddressIfPasswordOptional(address, "the address has one already");
    }
    if (user.isEmpty() && !allowsMissingUser) {
      return keepAddressIfPasswordOptional(
          address, "the address names no user: write it like scheme://user@host");
    }
    return address.substring(0, start)
        + user
        + ":"
        + PercentEncoder.encode(text)
        + "@"
        + authority.substring(at + 1)
        + address.substring(end);
  }

  private String keepAddressIfPasswordOptional(String address, String unusableReason) {
    if (givenByArgument) {
      throw new IllegalArgumentException("A password was given, but " + unusableReason);
    }
    return address;
  }

  @Override
  public String toString() {
    return "Password[***]";
  }
}
