// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import org.jspecify.annotations.Nullable;

/** Checks the prefix by which the short ids of different senders differ. */
final class IdPrefixes {
  private IdPrefixes() {}

  static String requireShort(String prefix) {
    if (prefix.length() > BlockIdsBuilder.LONGEST_PREFIX) {
      throw new IllegalArgumentException(
          "A prefix of ids has at most %d characters, but it had %d"
              .formatted(BlockIdsBuilder.LONGEST_PREFIX, prefix.length()));
    }
    return prefix;
  }

  /**
   * Refuses a generator whose user has chosen no prefix.
   *
   * @param condition under which no prefix is needed
   */
  static String requireSet(@Nullable String prefix, String generator, String condition) {
    if (prefix == null) {
      throw new IllegalStateException(
          ("%s need a prefix, since another sender of the topic can get the same numbers, and an"
                  + " inbox would then skip its messages. Set prefix(\"shop-\") with the name of"
                  + " this service, or prefix(\"\") if %s")
              .formatted(generator, condition));
    }
    return prefix;
  }
}
