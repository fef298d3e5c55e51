// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The consumer of a {@link ListenerMethod}.
 *
 * @param inbox its inbox, if it has one
 */
public record RunningListener(ReliableConsumer consumer, @Nullable JdbcInbox inbox)
    implements AutoCloseable {
  /**
   * How long running handlers have at the end of the application: with the 10 s of the relay less
   * than the 30 s that Boot and Kubernetes give by default.
   */
  private static final Duration CLOSED_WITHIN = Duration.ofSeconds(15);

  @Override
  public void close() {
    consumer.close(CLOSED_WITHIN);
    if (inbox != null) {
      inbox.close();
    }
  }
}
