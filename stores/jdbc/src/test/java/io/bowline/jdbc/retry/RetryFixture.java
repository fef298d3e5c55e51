// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.retry;

import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.StoredMessage.Content;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** A member and an operator of a retry store, on lane 0. */
public final class RetryFixture {
  public static final Duration HOUR = Duration.ofHours(1);
  public static final Wait DUE = new Wait(Optional.of(Duration.ZERO), "");
  public static final Wait PARKED = new Wait(Optional.empty(), "a test");
  private static final long TOKEN = 7;

  public final RetryQueues queues;
  final StoredKeys keys;

  public RetryFixture(DataSource database, String topic) {
    JdbcRetryStore store = JdbcRetryStore.in(database);
    queues = store.queues(topic, "billing");
    keys = store.keys(topic, "billing");
    queues.claim(0);
  }

  public static Append messages(String key, @Nullable Wait create, String... ids) {
    return new Append(
        key,
        Arrays.stream(ids).map(id -> new Content(id, new byte[100], new byte[100], 0, 0)).toList(),
        create);
  }

  /** Returns the keys that have no queue. */
  public Set<String> append(Append... appends) {
    return queues.append(0, OptionalLong.empty(), List.of(appends)).orElseThrow();
  }

  /** Up to 100 messages of each. */
  public List<Leased> lease(int most) {
    return queues.lease(TOKEN, HOUR, new Limits(most, 100, Long.MAX_VALUE));
  }

  /** Removes the leased messages, and makes the next ones due. */
  public Set<String> finish(List<Leased> leased) {
    return queues.update(HOUR, leased.stream().map(RetryFixture::done).toList());
  }

  private static Progress done(Leased leased) {
    List<Long> rows = leased.messages().stream().map(StoredMessage::row).toList();
    return new Progress(leased.id(), TOKEN, rows, List.of(), null, DUE);
  }

  List<String> ids(String key) {
    return keys.messages(key, 100).stream().map(message -> message.content().id()).toList();
  }
}
