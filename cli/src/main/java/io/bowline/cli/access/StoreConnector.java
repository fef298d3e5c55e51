// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.wrapIllegalArgument;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.repair.SqlOutboxes;
import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Durations;
import io.bowline.engine.PercentEncoder;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.mongodb.MongoGapStore;
import io.bowline.move.engine.PlacementStore;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import io.micrometer.observation.transport.Kind;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The address of a SQL database, a MongoDB or a Redis, with its login. It opens the stores there.
 * Thread-safe.
 */
public final class StoreConnector implements Store, AutoCloseable {
  /**
   * Matches the certificate options that mongosh and the drivers of other languages support, but
   * MongoDB's Java driver ignores.
   */
  private static final Pattern UNSUPPORTED_MONGO_TLS_OPTION =
      Pattern.compile("(?i)[?&;]((?:tls|ssl)\\w*(?:File|Password|Certificates|Selector))=");

  private final String address;
  private final Optional<String> user;
  private final Optional<Password> password;
  private final Duration timeout;
  private @Nullable HikariDataSource pool;
  private @Nullable MongoClient mongoClient;
  private @Nullable RedisAccess redisConnection;

  public StoreConnector(
      String address, Optional<String> user, Optional<Password> password, Duration timeout) {
    if (SettingTextCleaner.hasPasswordInPlaceOfHost(address)) {
      throw new WrongUsage(
          "The address of a store cannot be read: percent-encode / ? # @ % in its password");
    }
    this.address = address;
    this.user = user;
    this.password = password;
    this.timeout = Durations.min(timeout, BrokerConnectionOptions.MAX_TIMEOUT);
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public Kind kind() {
    String plain = SettingTextCleaner.cleanAddress(address);
    if (plain.startsWith("mongodb")) {
      return Kind.MONGODB;
    }
    return plain.startsWith("redis") ? Kind.REDIS : Kind.SQL;
  }

  /** Refuses an invalid address, without connecting. */
  void validateAddress() {
    var _ =
        switch (kind()) {
          case SQL -> database();
          case MONGODB -> mongoAddress();
          case REDIS -> redisAddress();
        };
  }

  @Override
  public DataSource database() {
    return wrapIllegalArgument(() -> new UrlDatabase(address, user, password, timeout));
  }

  /**
   * Opens a SQL database, without using it yet.
   *
   * @param featureNameForError what the error names as missing in another kind of store
   */
  public DataSource database(String featureNameForError) {
    if (kind() != Kind.SQL) {
      throw new WrongUsage(
          "Bowline has no %s on %s: this command needs the jdbc: address of a SQL database"
              .formatted(featureNameForError, kind() == Kind.REDIS ? "Redis" : "MongoDB"));
    }
    return database();
  }

  /**
   * As {@link #database(String)}, for a command with a transaction for each message. Its
   * connections stay open until this connector is closed.
   */
  public synchronized DataSource pooledDatabase(String featureNameForError) {
    if (pool == null) {
      DataSource database = database(featureNameForError);
      pool = new HikariDataSource(); // its first connection fails at once, with the driver's error
      pool.setDataSource(database);
      pool.setMinimumIdle(1);
      pool.setConnectionTimeout(Math.max(1_000, timeout.toMillis()));
    }
    return pool;
  }

  @Override
  public String redisAddress() {
    return withPassword(SettingTextCleaner.cleanAddress(address), true);
  }

  private String withPassword(String cleanedAddress, boolean allowsMissingUser) {
    return password
        .map(one -> wrapIllegalArgument(() -> one.addToAddress(cleanedAddress, allowsMissingUser)))
        .orElse(cleanedAddress);
  }

  private ConnectionString mongoAddress() {
    String plain = SettingTextCleaner.cleanAddress(address);
    if (!plain.matches("(?s)mongodb(\\+srv)?://.+")) {
      throw new WrongUsage("Write the address of a MongoDB like mongodb://host:27017/database");
    }
    if (user.isPresent() && plain.matches("(?s).*?://[^/?]*@.*")) {
      throw new WrongUsage("--store-user was given, but the address has a user already");
    }
    Matcher ignored = UNSUPPORTED_MONGO_TLS_OPTION.matcher(plain);
    if (ignored.find()) {
      throw new WrongUsage(
          "MongoDB's Java driver would ignore the option %s. Remove it, and name the certificates in JAVA_TOOL_OPTIONS, with -Djavax.net.ssl.trustStore=FILE and -Djavax.net.ssl.keyStore=FILE"
              .formatted(ignored.group(1)));
    }
    String login = user.map(name -> PercentEncoder.encode(name) + "@").orElse("");
    String whole = withPassword(plain.replaceFirst("://", "://" + login), false);
    return wrapIllegalArgument(() -> new ConnectionString(whole));
  }

  private String mongoDatabase() {
    String name = mongoAddress().getDatabase();
    if (name == null) {
      throw new WrongUsage(
          "The address of a MongoDB must name the database of the service:"
              + " mongodb://host:27017/database");
    }
    return name;
  }

  /**
   * Returns the shared MongoDB client, which connects in the background and is closed with this
   * connector.
   */
  public synchronized MongoClient mongoClient() {
    if (mongoClient == null) {
      long millis = timeout.toMillis();
      mongoClient =
          MongoClients.create(
              MongoClientSettings.builder()
                  .applicationName("bowline")
                  .applyToSocketSettings(socket -> socket.connectTimeout(millis, MILLISECONDS))
                  .applyToClusterSettings(
                      cluster -> cluster.serverSelectionTimeout(millis, MILLISECONDS))
                  .applyConnectionString(mongoAddress())
                  .build());
    }
    return mongoClient;
  }

  @Override
  public Outboxes outboxes() {
    return kind() == Kind.MONGODB
        ? new MongoOutboxes(mongoClient(), mongoDatabase())
        : new SqlOutboxes(database("outbox"));
  }

  @Override
  public <T> T gaps(Function<GapStore, T> query) {
    if (kind() != Kind.REDIS) {
      return query.apply(openDatabaseGapStore());
    }
    try (RedisAccess redis = wrapIllegalArgument(() -> RedisAccess.connect(redisAddress()))) {
      return query.apply(RedisGapStore.in(redis));
    }
  }

  private GapStore openDatabaseGapStore() {
    return kind() == Kind.MONGODB
        ? MongoGapStore.in(mongoClient(), mongoDatabase())
        : JdbcGapStore.in(database());
  }

  /**
   * Opens the store that records which broker the services use. It stays open until this connector
   * is closed.
   */
  public synchronized PlacementStore openPlacementStore() {
    if (kind() == Kind.REDIS && redisConnection == null) {
      redisConnection = wrapIllegalArgument(() -> RedisAccess.connect(redisAddress()));
    }
    GapStore gaps =
        redisConnection == null ? openDatabaseGapStore() : RedisGapStore.in(redisConnection);
    return ((PlacementStore.Source) gaps).placements().orElseThrow();
  }

  @Override
  public synchronized void close() {
    if (pool != null) {
      pool.close();
    }
    if (mongoClient != null) {
      mongoClient.close();
    }
    if (redisConnection != null) {
      redisConnection.close();
    }
  }

  @Override
  public String toString() {
    return "StoreConnector";
  }
}
