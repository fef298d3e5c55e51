// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.util.Map;
import picocli.CommandLine.Help.Ansi;

/**
 * The input and output of a command.
 *
 * @param out standard output, for results
 * @param err standard error, for errors and remarks; it hides the secrets
 * @param in standard input
 * @param interactive whether it is a terminal, so that colours and redrawing are possible
 * @param environment the environment variables
 * @param secrets what must not be printed
 */
public record Terminal(
    PrintWriter out,
    PrintWriter err,
    InputStream in,
    boolean interactive,
    Map<String, String> environment,
    CliSecretMasker secrets) {
  /** The environment variables with the passwords of the broker and of a store. */
  public static final String BROKER_PASSWORD_VARIABLE = "BOWLINE_PASSWORD";

  public static final String STORE_PASSWORD_VARIABLE = "BOWLINE_STORE_PASSWORD";

  /**
   * Creates a terminal whose standard error masks the passwords of the environment, and all secrets
   * that are added later.
   */
  public static Terminal of(
      PrintWriter out,
      PrintWriter err,
      InputStream in,
      boolean interactive,
      Map<String, String> environment) {
    CliSecretMasker secrets = new CliSecretMasker();
    secrets.add(environment.getOrDefault(BROKER_PASSWORD_VARIABLE, ""));
    secrets.add(environment.getOrDefault(STORE_PASSWORD_VARIABLE, ""));
    PrintWriter hiding = new PrintWriter(new SecretMaskingStream(err, secrets), true, UTF_8);
    return new Terminal(out, hiding, in, interactive, environment, secrets);
  }

  public static Terminal system() {
    return of(
        utf8Writer(FileDescriptor.out),
        utf8Writer(FileDescriptor.err),
        System.in,
        Ansi.AUTO.enabled(),
        System.getenv());
  }

  private static PrintWriter utf8Writer(FileDescriptor to) {
    return new PrintWriter(new OutputStreamWriter(new FileOutputStream(to), UTF_8), true);
  }
}
