// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A statement whose text depends only on the dialect. It is built once for each of the few
 * dialects, which is worth it for statements that run for every message. Thread-safe.
 */
public final class SqlByDialect {
  private final Map<Dialect, String> texts = new ConcurrentHashMap<>();
  private final Function<Dialect, String> builder;

  public SqlByDialect(Function<Dialect, String> builder) {
    this.builder = builder;
  }

  public String textFor(Dialect dialect) {
    return texts.computeIfAbsent(dialect, builder);
  }
}
