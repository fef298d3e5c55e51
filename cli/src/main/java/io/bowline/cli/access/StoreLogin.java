// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.checked;

import io.bowline.cli.console.Store;
import io.bowline.engine.TypedText;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;

/** The address of a database or a Redis, with its login. Immutable. */
public record StoreLogin(
    String address, Optional<String> user, Optional<Password> password, Duration timeout)
    implements Store {
  @Override
  public boolean isDatabase() {
    return !TypedText.address(address).startsWith("redis");
  }

  @Override
  public DataSource database() {
    return checked(() -> new UrlDatabase(address, user, password, timeout));
  }

  /** The address of a Redis, with the password. */
  public String redis() {
    String plain = TypedText.address(address);
    return password.map(one -> checked(() -> one.in(plain, true))).orElse(plain);
  }

  @Override
  public <T> T gaps(Function<GapStore, T> question) {
    if (isDatabase()) {
      return question.apply(JdbcGapStore.in(database()));
    }
    try (RedisAccess redis = checked(() -> RedisAccess.connect(redis()))) {
      return question.apply(RedisGapStore.in(redis));
    }
  }

  @Override
  public String toString() {
    return "StoreLogin";
  }
}
