// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.impl.CredentialsProvider;
import com.rabbitmq.client.impl.DefaultCredentialsRefreshService.DefaultCredentialsRefreshServiceBuilder;
import io.bowline.engine.Threads;
import io.bowline.transport.Credentials;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The login of one connection. If it expires, the client's refresh service gives the open
 * connection the next password in time, by {@code connection.update-secret}. Thread-safe.
 */
final class RefreshingCredentialsProvider implements CredentialsProvider {
  private static final Logger log = LoggerFactory.getLogger(RefreshingCredentialsProvider.class);

  /**
   * The shortest delay before a login is renewed. It is one second, since RabbitMQ's client counts
   * delays in whole seconds.
   */
  private static final Duration MIN_REFRESH_DELAY = Duration.ofSeconds(1);

  /** The delay after a login that has expired, or that names no expiry any more. */
  private static final Duration REFRESH_DELAY_WITHOUT_EXPIRY = Duration.ofSeconds(30);

  private static final Duration MAX_REFRESH_DELAY = Duration.ofDays(1);

  private final Supplier<Credentials> supplier;

  /** The timer of the renewals. It starts its thread only for a login with an expiry. */
  private final ScheduledThreadPoolExecutor timer =
      Threads.newTimer("bowline-rabbitmq-login", 1, Duration.ofMinutes(1));

  private volatile Credentials login;

  RefreshingCredentialsProvider(Credentials initialCredentials, Supplier<Credentials> supplier) {
    this.login = initialCredentials;
    this.supplier = supplier;
  }

  void applyTo(ConnectionFactory factory) {
    factory.setCredentialsProvider(this);
    factory.setCredentialsRefreshService(
        new DefaultCredentialsRefreshServiceBuilder()
            .scheduler(timer)
            .refreshDelayStrategy(RefreshingCredentialsProvider::refreshDelay)
            .build());
  }

  /**
   * A login is renewed after half of its remaining time, so that a supplier that fails or caches is
   * asked several times.
   */
  private static Duration refreshDelay(@Nullable Duration timeUntilExpiry) {
    if (timeUntilExpiry == null || timeUntilExpiry.isNegative()) {
      return REFRESH_DELAY_WITHOUT_EXPIRY;
    }
    return Duration.ofSeconds(
        Math.max(
            MIN_REFRESH_DELAY.toSeconds(),
            Math.min(timeUntilExpiry.toSeconds() / 2, MAX_REFRESH_DELAY.toSeconds())));
  }

  @Override
  public String getUsername() {
    return login.user();
  }

  @Override
  public String getPassword() {
    return login.password();
  }

  @Override
  public @Nullable Duration getTimeBeforeExpiration() {
    return login.expiry().map(end -> Duration.between(Instant.now(), end)).orElse(null);
  }

  @Override
  public void refresh() {
    Credentials next = supplier.get();
    if (next.user().equals(login.user())) {
      login = next;
    } else {
      log.info(
          "An open connection cannot change its user from {} to {}. It is replaced when RabbitMQ"
              + " closes it",
          login.user(),
          next.user());
      close();
    }
  }

  /** Ends the renewals. */
  void close() {
    timer.shutdownNow();
  }
}
