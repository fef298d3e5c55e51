// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.Unprocessable;
import io.bowline.engine.CheckReturnValue;
import io.bowline.message.Received;
import io.bowline.spring.engine.databases.InboxRouting;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * The databases behind a service's routing data source, such as one for each tenant or shard.
 * Declare it as a bean, and each database gets its own outbox, relay, inboxes, health and metrics.
 *
 * <pre>{@code
 * @Bean
 * BowlineDatabases databases(DataSource routing) {
 *   return BowlineDatabases.of(routing)
 *       .routeInboxes(message -> message.headers().get("tenant"), Tenant::set, Tenant::clear);
 * }
 * }</pre>
 *
 * <p>An append goes to the database of its transaction, and fails if that is none of these. One
 * instance serves up to 100 databases, each of which needs a JDBC address of its own. A name has
 * from 1 to 64 printable ASCII characters without spaces. It becomes part of the source of the
 * database's messages, so it must not change. Immutable.
 */
public final class BowlineDatabases {
  final Supplier<? extends Map<?, ? extends DataSource>> poolsByName;
  final @Nullable InboxRouting inboxRouting;

  private BowlineDatabases(
      Supplier<? extends Map<?, ? extends DataSource>> poolsByName,
      @Nullable InboxRouting inboxRouting) {
    this.poolsByName = poolsByName;
    this.inboxRouting = inboxRouting;
  }

  /**
   * The targets of Spring's routing data source, named by the text of their lookup keys. Targets
   * that it gains or loses later are noticed within seconds. Its default target is served only if
   * that has a key too.
   *
   * @throws IllegalArgumentException unless this is an {@link AbstractRoutingDataSource} or wraps
   *     one
   */
  public static BowlineDatabases of(DataSource routing) {
    try {
      return listedBy(routing.unwrap(AbstractRoutingDataSource.class)::getResolvedDataSources);
    } catch (SQLException otherKind) {
      throw new IllegalArgumentException(
          "The databases of %s cannot be listed, since it is no AbstractRoutingDataSource. Use BowlineDatabases.listedBy"
              .formatted(routing.getClass().getName()),
          otherKind);
    }
  }

  /**
   * The databases of any other kind of routing, named by the text of the keys of a map.
   *
   * @param poolsByName called at least once a second, so that databases can be added and removed.
   *     It must be quick and thread-safe, and return the same pool objects each time. Bowline never
   *     closes them
   */
  public static BowlineDatabases listedBy(
      Supplier<? extends Map<?, ? extends DataSource>> poolsByName) {
    return new BowlineDatabases(Objects.requireNonNull(poolsByName), null);
  }

  /**
   * Returns a copy that runs each listener with an inbox in the database of its message. Without
   * this, such a listener fails the start. Several threads call these functions at once.
   *
   * <p>A message is never applied to another database. If its database is not listed, it waits for
   * up to 5 minutes, since another instance may have learned of it first, and then uses up its
   * attempts. A message for which the name is null is {@link Unprocessable}.
   *
   * <p>Such a listener also needs a retry store, in which the messages of a failed or slow database
   * wait without stopping the others. If each database has its own topic, set the listener's
   * property {@code retry-store.mode=off} instead.
   *
   * <p>If tenants share a database as a shard, return the shard of the message's tenant, and set
   * the tenant itself in an interceptor. While the shard of a new tenant is unknown, return a name
   * that is not listed instead of null, so that the message waits.
   *
   * @param databaseOf returns the name of a message's database, from the message alone. It is
   *     called more than once, and what it throws counts as thrown by the listener
   * @param select makes the application's routing choose the named database on this thread. It runs
   *     before the inbox begins its transaction. With shards, it gets the name of the shard and not
   *     that of a tenant
   * @param clear undoes that after the transaction
   */
  @CheckReturnValue
  public BowlineDatabases routeInboxes(
      Function<Received, @Nullable String> databaseOf, Consumer<String> select, Runnable clear) {
    return new BowlineDatabases(
        poolsByName,
        new InboxRouting(
            Objects.requireNonNull(databaseOf),
            Objects.requireNonNull(select),
            Objects.requireNonNull(clear)));
  }
}
