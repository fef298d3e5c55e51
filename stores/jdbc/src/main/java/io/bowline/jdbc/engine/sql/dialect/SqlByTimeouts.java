// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A statement that depends only on the time limits of a transaction. It is built once for each of
 * the few limits that a service has, since it runs in every transaction. Thread-safe.
 */
public final class SqlByTimeouts<T> {
  /** With so many limits, each call builds its statement. */
  private static final int MAX_STATEMENTS = 64;

  private final Map<TransactionTimeouts, T> statements = new ConcurrentHashMap<>();
  private final Function<TransactionTimeouts, T> builder;

  public SqlByTimeouts(Function<TransactionTimeouts, T> builder) {
    this.builder = builder;
  }

  public T statementFor(TransactionTimeouts limits) {
    return statements.size() < MAX_STATEMENTS
        ? statements.computeIfAbsent(limits, builder)
        : builder.apply(limits);
  }
}
