// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A condition that none of several queues or brokers may meet. For implementations of transports.
 * Immutable.
 *
 * @param which whether one meets it
 * @param read the actual state, followed by the names of those that meet it
 * @param meaning the consequence, in one sentence
 * @param remedy the command or setting that corrects it
 */
public record Fault<T>(Predicate<T> which, String read, String meaning, String remedy) {

  /**
   * Returns a finding that passes if no queue or broker has this fault, and otherwise fails with
   * the names of those that have it.
   */
  public Finding judge(
      Finding.Check check,
      Fact<List<T>> subjects,
      Function<List<T>, String> formatNames,
      String meaningIfPassed) {
    return subjects.judge(
        check,
        known -> {
          List<T> found = known.stream().filter(which).toList();
          return found.isEmpty()
              ? check.pass("checked " + known.size(), meaningIfPassed)
              : check.fail(read + ": " + formatNames.apply(found), meaning, remedy);
        });
  }
}
