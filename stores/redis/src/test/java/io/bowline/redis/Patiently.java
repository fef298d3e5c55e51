// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Asks a store until Redis answers again. */
final class Patiently {
  private Patiently() {}

  static <T> T ask(Supplier<T> asking) {
    List<T> answers = new ArrayList<>();
    List<RedisStoreException> failures = new ArrayList<>();
    Patience.until(
        "Redis answers",
        () -> {
          try {
            return answers.add(asking.get());
          } catch (RedisStoreException notYet) {
            failures.add(notYet);
            return false;
          }
        },
        () -> failures.getLast());
    return answers.getFirst();
  }
}
