// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import java.io.File;
import java.nio.file.Path;

/** The differences between operating systems that matter to local servers. */
public final class HostSystem {
  public static final boolean IS_WINDOWS = File.separatorChar == '\\';
  public static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

  private HostSystem() {}

  /**
   * Formats a path for a properties or JSON file. It has no backslash as a separator, which would
   * begin an escape, and is ASCII, since servers read their files in different encodings.
   */
  public static String formatForConfig(Path path) {
    StringBuilder text = new StringBuilder();
    path.toString()
        .replace(File.separatorChar, '/')
        .chars()
        .forEach(c -> text.append(c > '~' ? "\\u%04x".formatted(c) : Character.toString(c)));
    return text.toString();
  }
}
