// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.util.List;
import org.opentest4j.TestAbortedException;

/**
 * Decides whether a test fails or is skipped when the program of its server is not installed. It
 * fails, unless the system property {@value #OPTIONAL_SERVERS_PROPERTY} names the server or is
 * {@code all}. Bowline's own build sets that.
 */
public final class MissingServerPolicy {
  static final String OPTIONAL_SERVERS_PROPERTY = "bowline.optional-servers";

  private MissingServerPolicy() {}

  /**
   * Returns the exception that fails or skips a test whose server is not installed.
   *
   * @param installScript what installs the server
   */
  public static RuntimeException failOrSkipException(String server, String installScript) {
    String remedy =
        HostSystem.IS_LINUX
            ? "run " + installScript
            : "Bowline starts it as a child process only on Linux. Start it yourself, for example"
                + " with Docker, and pass its address";
    String reason = "No " + server + " on this machine; " + remedy;
    List<String> optional = List.of(System.getProperty(OPTIONAL_SERVERS_PROPERTY, "").split(","));
    if (!optional.contains("all") && !optional.contains(server)) {
      return new IllegalStateException(reason);
    }
    // The reason is printed here, since Maven only counts skipped tests and does not show why
    // they were skipped.
    System.out.println("[bowline] SKIPPED: " + reason);
    return new TestAbortedException(reason);
  }
}
