// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.PrintStream;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls what libraries log and print in this process: by slf4j, by java.util.logging, or
 * directly.
 */
public final class CliLogging {
  private CliLogging() {}

  /**
   * Sends all that libraries log and print to standard error with secrets masked, including
   * uncaught exceptions. Must be called before anything is logged, since log handlers keep the
   * stream that they find.
   */
  public static void redirect(Terminal terminal) {
    PrintStream diagnostics =
        new PrintStream(new SecretMaskingStream(terminal.err(), terminal.secrets()), true, UTF_8);
    System.setErr(diagnostics);
    System.setOut(diagnostics);
    Logger.getLogger("").setLevel(Level.OFF);
  }

  /** Adds INFO lines, the logs of clients and drivers, and stack traces. */
  static void enableVerbose() {
    Logger.getLogger("").setLevel(Level.INFO);
    System.setProperty("bowline.log", "INFO");
    System.setProperty("bowline.trace", "%ex");
    // Any class with a logger may have started Logback, which reads these properties only once.
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext logback) {
      logback.reset();
      try {
        new ContextInitializer(logback).autoConfig();
      } catch (JoranException broken) {
        throw new IllegalStateException("The configuration of the log cannot be read", broken);
      }
    }
  }
}
