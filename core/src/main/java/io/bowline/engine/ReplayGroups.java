// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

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
}
