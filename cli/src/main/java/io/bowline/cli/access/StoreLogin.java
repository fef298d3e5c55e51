// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.checked;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.bowline.cli.console.Store;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.repair.SqlOutboxes;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.TypedText;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.mongodb.MongoGapStore;
import io.bowline.move.engine.PlacementStore;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import java.net.URLEncoder;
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
public final class StoreLogin implements Store {
  /** Options for certificates that mongosh and the drivers of other languages have. */
  private static final Pattern IGNORED_BY_MONGO_DRIVER =
      Pattern.compile("(?i)[?&;]((?:tls|ssl)\\w*(?:File|Password|Certificates|Selector))=");

  private final String address;
  private final Optional<String> user;
  private final Optional<Password> password;
  private final Duration timeout;
  private @Nullable MongoClient client;
  private @Nullable RedisAccess connected;

  public StoreLogin(
      String address, Optional<String> user, Optional<Password> password, Duration timeout) {
    this.address = address;
    this.user = user;
    this.password = password;
    this.timeout = timeout;
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public Kind kind() {
    String plain = TypedText.address(address);
    if (plain.startsWith("mongodb")) {
      return Kind.MONGODB;
    }
    return plain.startsWith("redis") ? Kind.REDIS : Kind.SQL;
  }

  @Override
  public boolean isDatabase() {
    return kind() == Kind.SQL;
  }

  /** Refuses an invalid address, without connecting. */
  void check() {
    var unused =
        switch (kind()) {
          case SQL -> database();
          case MONGODB -> mongoAddress();
          case REDIS -> redis();
        };
  }

  @Override
  public DataSource database() {
    return checked(() -> new UrlDatabase(address, user, password, timeout));
  }

  /**
   * Opens a SQL database, without using it yet.
   *
   * @param needed what the error names as missing in another kind of store
   */
  public DataSource database(String needed) {
    if (kind() != Kind.SQL) {
      throw new WrongUsage(
          "Bowline has no %s on %s: this command needs the jdbc: address of a SQL database"
              .formatted(needed, kind() == Kind.REDIS ? "Redis" : "MongoDB"));
    }
    return database();
  }

  /** The address of a Redis, with the password. */
  public String redis() {
    return withPassword(TypedText.address(address), true);
  }

  private String withPassword(String plain, boolean userless) {
    return password.map(one -> checked(() -> one.in(plain, userless))).orElse(plain);
  }

  private ConnectionString mongoAddress() {
    String plain = TypedText.address(address);
    if (!plain.matches("(?s)mongodb(\\+srv)?://.+")) {
      throw new WrongUsage("Write the address of a MongoDB like mongodb://host:27017/database");
    }
    if (user.isPresent() && plain.matches("(?s).*?://[^/?]*@.*")) {
      throw new WrongUsage("--store-user was given, but the address has a user already");
    }
    Matcher ignored = IGNORED_BY_MONGO_DRIVER.matcher(plain);
    if (ignored.find()) {
      throw new WrongUsage(
          "MongoDB's Java driver would ignore the option %s. Remove it, and name the certificates in JAVA_TOOL_OPTIONS, with -Djavax.net.ssl.trustStore=FILE and -Djavax.net.ssl.keyStore=FILE"
              .formatted(ignored.group(1)));
    }
    String login =
        user.map(name -> URLEncoder.encode(name, UTF_8).replace("+", "%20") + "@").orElse("");
    String whole = withPassword(plain.replaceFirst("://", "://" + login), false);
    return checked(() -> new ConnectionString(whole));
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
   * login.
   */
  public synchronized MongoClient mongo() {
    if (client == null) {
      long millis = Math.min(timeout.toMillis(), Integer.MAX_VALUE);
      client =
          MongoClients.create(
              MongoClientSettings.builder()
                  .applicationName("bowline")
                  .applyToSocketSettings(socket -> socket.connectTimeout(millis, MILLISECONDS))
                  .applyToClusterSettings(
                      cluster -> cluster.serverSelectionTimeout(millis, MILLISECONDS))
                  .applyConnectionString(mongoAddress())
                  .build());
    }
    return client;
  }

  @Override
  public Outboxes outboxes() {
    return kind() == Kind.MONGODB
        ? new MongoOutboxes(mongo(), mongoDatabase())
        : new SqlOutboxes(database("outbox"));
  }

  @Override
  public <T> T gaps(Function<GapStore, T> question) {
    if (kind() != Kind.REDIS) {
      return question.apply(gapsOfDatabase());
    }
    try (RedisAccess redis = checked(() -> RedisAccess.connect(redis()))) {
      return question.apply(RedisGapStore.in(redis));
    }
  }

  private GapStore gapsOfDatabase() {
    return kind() == Kind.MONGODB
        ? MongoGapStore.in(mongo(), mongoDatabase())
        : JdbcGapStore.in(database());
  }

  /**
   * Opens the store that records which broker the services use. It stays open until this login is
   * closed.
   */
  public synchronized PlacementStore placements() {
    if (kind() == Kind.REDIS && connected == null) {
      connected = checked(() -> RedisAccess.connect(redis()));
    }
    GapStore gaps = connected == null ? gapsOfDatabase() : RedisGapStore.in(connected);
    return ((PlacementStore.Source) gaps).placements().orElseThrow();
  }

  synchronized void close() {
    if (client != null) {
      client.close();
    }
    if (connected != null) {
      connected.close();
    }
  }

  @Override
  public String toString() {
    return "StoreLogin";
  }
}
