// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A value that was read from a broker, or the reason why it is unknown. For implementations of
 * transports. Immutable if the value is.
 *
 * @param value the value; empty if it is unknown
 * @param why the reason, in a few words; empty if the value is known
 * @param remedy what would make it readable
 */
public record Fact<T>(Optional<T> value, String why, String remedy) {

  /** Creates a fact whose value was read from the broker. */
  public static <T> Fact<T> of(T value) {
    return new Fact<>(Optional.of(value), "", "");
  }

  /** Creates a fact whose value could not be read from the broker, with the reason and a remedy. */
  public static <T> Fact<T> unknown(String why, String remedy) {
    return new Fact<>(Optional.empty(), why, remedy);
  }

  /**
   * Applies the function to the value if it is known. An unknown fact stays unknown, with the same
   * reason and remedy.
   */
  public <R> Fact<R> then(Function<T, Fact<R>> next) {
    return value.map(next).orElseGet(() -> unknown(why, remedy));
  }

  /**
   * Turns the value into an audit finding with this function. If the value is unknown, the finding
   * has the status UNVERIFIABLE.
   */
  public Finding judge(Finding.Check check, Function<T, Finding> judgement) {
    Supplier<Finding> unread = () -> check.unverifiable(why, remedy);
    return value.map(judgement).orElseGet(unread);
  }
}
