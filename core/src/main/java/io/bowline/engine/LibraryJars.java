// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.security.CodeSource;

/** Names the jars of libraries, for errors about their versions. */
public final class LibraryJars {
  private LibraryJars() {}

  /** Returns the file name of the jar with this class, which usually contains its version. */
  public static String nameOf(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    return source == null || source.getLocation() == null
        ? "an unknown jar"
        : source.getLocation().getPath().replaceFirst("[!/]+$", "").replaceFirst(".*/", "");
  }
}
