// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.util.Optional;

/** The names of the groups that read dead letters, which are also the sources of their replays. */
public final class ReplayGroups {
  private static final String SUFFIX = ".replay";

  private ReplayGroups() {}

  public static String of(String group) {
    return group + SUFFIX;
  }

  public static boolean isReplayGroup(String name) {
    return name.endsWith(SUFFIX);
  }

  /** The group whose dead letters a replay group reads; empty for any other name. */
  public static Optional<String> ownerOf(String name) {
    return isReplayGroup(name) && name.length() > SUFFIX.length()
        ? Optional.of(name.substring(0, name.length() - SUFFIX.length()))
        : Optional.empty();
  }
}
