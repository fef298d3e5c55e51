// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.client;

import com.mongodb.ClientSessionOptions;
import com.mongodb.MongoClientException;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Aggregates;
import io.bowline.mongodb.MongoStoreException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.Binary;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A database as a store uses it: on the primary, with majority concerns, and with a time limit,
 * whatever the client's own settings are. The first call checks the server and the collections, and
 * later ones do that again once a minute. Thread-safe.
 */
public final class Mongo {
  private static final Logger log = LoggerFactory.getLogger(Mongo.class);

  /** How long an operation or a transaction of a store may take: 7 s. */
  public static final Duration TIMEOUT = Duration.ofSeconds(7);

  private static final String MAJORITY = "majority";
  private static final String LIFETIME = "transactionLifetimeLimitSeconds";
  private static final Duration USUAL_LIFETIME = Duration.ofSeconds(60);
  private static final int OLDEST_WIRE_VERSION = 17;
  private static final int NOT_IN_STABLE_API = 323;
  private static final int SNAPSHOT_TOO_OLD = 239;
  private static final int SNAPSHOT_ATTEMPTS = 3;

  /** How often the collections are checked, since tests and restores drop them: every minute. */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

  private final MongoClient client;
  private final String name;
  private final List<Schema> needed;
  private final MongoDatabase joined;
  private final MongoDatabase timed;

  /** The latest time of the cluster that a write or a snapshot of this object has seen. */
  private final LongAccumulator latest = new LongAccumulator(Mongo::later, 0);

  /** When the collections are to be checked again, as a time of {@link System#nanoTime}. */
  private final AtomicLong nextCheck = new AtomicLong();

  private volatile boolean checked;
  private volatile boolean defaultIsMajority;

  /** A server that cannot be used, or collections that are missing. */
  public static final class Refusal extends IllegalStateException {
    private static final long serialVersionUID = 1;

    Refusal(String message) {
      super(message);
    }
  }

  /** Wraps a database for a store that needs these collections, without contacting the server. */
  public Mongo(MongoClient client, String name, Schema... needed) {
    this.client = client;
    this.name = name;
    this.needed = List.of(needed);
    this.joined =
        client
            .getDatabase(name)
            .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
            .withReadPreference(ReadPreference.primary())
            .withReadConcern(ReadConcern.MAJORITY)
            .withWriteConcern(WriteConcern.MAJORITY);
    this.timed = joined.withTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Reaches this database for a store that needs other collections. */
  public Mongo with(Schema... others) {
    return new Mongo(client, name, others);
  }

  /** A collection for operations outside a transaction. */
  public MongoCollection<Document> collection(Schema which) {
    return timed.getCollection(which.collection());
  }

  /** A collection for operations in a transaction, whose settings apply. */
  public MongoCollection<Document> inTransaction(Schema which) {
    return joined.getCollection(which.collection());
  }

  public ClientSession startSession() {
    return client.startSession();
  }

  /** Creates all collections and indexes that are missing. */
  public void create() {
    call(
        "Creating Bowline's collections",
        () -> {
          Arrays.stream(Schema.values()).forEach(one -> one.create(joined));
          return true;
        });
  }

  /**
   * Runs operations.
   *
   * @param what for errors, such as {@code "Reading outbox shop"}
   * @throws MongoStoreException if one fails
   * @throws Refusal if the database cannot be used
   */
  public <T> T call(String what, Supplier<T> work) {
    try {
      check();
      return runWithIndexes(work);
    } catch (MongoException failure) {
      String remedy =
          failure.getCode() == SNAPSHOT_TOO_OLD
              ? ". Set the server's parameter minSnapshotHistoryWindowInSeconds to 10 or more"
              : "";
      throw new MongoStoreException(
          "%s in MongoDB's database %s failed: %s%s"
              .formatted(what, name, failure.getMessage(), remedy),
          failure);
    }
  }

  private <T> T runWithIndexes(Supplier<T> work) {
    try {
      return work.get();
    } catch (MongoException failure) {
      if (!Failures.lacksIndex(failure)) {
        throw failure;
      }
      restoreCollections();
      return work.get();
    }
  }

  /** As {@link #call}, with writes that every later {@link #snapshot} must show. */
  public <T> T write(String what, Function<ClientSession, T> work) {
    return call(
        what,
        () -> {
          try (ClientSession session = startSession()) {
            T result = work.apply(session);
            BsonTimestamp time = session.getOperationTime();
            latest.accumulate(time == null ? 0 : time.getValue());
            return result;
          }
        });
  }

  /** As {@link #write}, in a transaction that is repeated after conflicts. */
  public <T> T transaction(String what, Function<ClientSession, T> work) {
    return write(what, session -> Transactions.run(session, TIMEOUT, work::apply));
  }

  /**
   * As {@link #call}, with reads that all see the same state, which no failover can undo. A primary
   * that is new, or that has been replaced, may offer an older state than an earlier call has seen;
   * that is refused.
   */
  public <T> T snapshot(String what, Function<ClientSession, T> work) {
    return call(
        what,
        () -> {
          for (int attempt = 0; attempt < SNAPSHOT_ATTEMPTS; attempt++) {
            long least = latest.get();
            try (ClientSession session =
                client.startSession(ClientSessionOptions.builder().snapshot(true).build())) {
              T result = work.apply(session);
              BsonTimestamp time = session.getSnapshotTimestamp();
              if (time == null || later(least, time.getValue()) == time.getValue()) {
                latest.accumulate(time == null ? 0 : time.getValue());
                return result;
              }
            }
          }
          latest.reset(); // the cluster may have been restored with an earlier clock
          throw new MongoClientException(
              "the primary returned an outdated state, as during a failover");
        });
  }

  private static long later(long one, long other) {
    return Long.compareUnsigned(one, other) > 0 ? one : other;
  }

  /** The server's time in milliseconds since 1970. */
  public long now() {
    return hello().getDate("localTime").toInstant().toEpochMilli();
  }

  private Document hello() {
    return timed.runCommand(new Document("hello", 1), ReadPreference.primary());
  }

  /**
   * Checks that a failover cannot undo the transaction of a session once it is committed.
   *
   * @param refusal the start of the error
   */
  public void requireMajority(ClientSession session, String refusal) {
    WriteConcern concern = session.getTransactionOptions().getWriteConcern();
    Object named = concern == null ? null : concern.getWObject();
    if (named == null && defaultIsMajority) {
      return;
    }
    String w = named == null ? defaultWriteConcern().orElse(MAJORITY) : named.toString();
    if (!w.equals(MAJORITY)) {
      throw new Refusal(
          "%s, since the transaction has %s write concern w=%s, and a failover could undo its commit. Use w=majority, in the connection string or the options of the transaction"
              .formatted(refusal, named == null ? "the server's default" : "the", w));
    }
    if (named == null) {
      defaultIsMajority = true;
    }
  }

  /** The {@code w} of writes that name no concern; empty if the account may not read it. */
  private Optional<String> defaultWriteConcern() {
    try {
      Document answer = askAdmin(new Document("getDefaultRWConcern", 1));
      return Optional.of(
          String.valueOf(answer.get("defaultWriteConcern", new Document("w", 1)).get("w")));
    } catch (MongoCommandException failure) {
      log.debug("The default write concern could not be read", failure);
      Document hello = hello(); // with arbiters, the default write concern is w=1
      return hello.containsKey("arbiters") ? Optional.of("1") : Optional.empty();
    }
  }

  /** How long the server lets a transaction live; its default if that cannot be read. */
  public Duration transactionLifetime() {
    try {
      Document answer = askAdmin(new Document("getParameter", 1).append(LIFETIME, 1));
      return Duration.ofSeconds(answer.get(LIFETIME, Number.class).longValue());
    } catch (MongoException failure) {
      log.debug("{} could not be read", LIFETIME, failure);
      return USUAL_LIFETIME;
    }
  }

  private Document askAdmin(Document command) {
    return client
        .getDatabase("admin")
        .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
        .withTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .runCommand(command);
  }

  /**
   * Checks the server and the collections, until that has succeeded once. After that, one caller a
   * minute restores the collections if they are gone.
   *
   * @throws Refusal if they cannot be used
   */
  public void check() {
    long now = System.nanoTime();
    long due = nextCheck.get();
    if (!checked) {
      checkFirst();
      nextCheck.set(now + CHECK_INTERVAL.toNanos());
      checked = true;
    } else if (now - due >= 0 && nextCheck.compareAndSet(due, now + CHECK_INTERVAL.toNanos())) {
      try {
        restoreCollections();
      } catch (MongoException | Refusal failure) { // the caller's own operation may still work
        log.warn("The collections of {} could not be checked: {}", this, failure.getMessage());
      }
    }
  }

  /**
   * MongoDB creates a dropped collection at its next write, but without the indexes by which the
   * outbox is read and the inbox expires.
   */
  private void restoreCollections() {
    List<Schema> missing = missingCollections();
    if (missing.isEmpty()) {
      return;
    }
    try {
      missing.forEach(one -> one.create(timed));
    } catch (MongoCommandException refused) {
      log.debug("Collections of {} could not be created", this, refused);
      throw lacks(missing);
    }
    log.warn(
        "{} had lost the collections {} or their indexes, which are now created again",
        this,
        names(missing));
  }

  private List<Schema> missingCollections() {
    return needed.stream().filter(one -> !one.existsIn(timed)).toList();
  }

  private static List<String> names(List<Schema> collections) {
    return collections.stream().map(Schema::collection).toList();
  }

  private Refusal lacks(List<Schema> missing) {
    return new Refusal(
        "MongoDB's database %s lacks the collections %s, or their indexes. Create them with MongoSchema.create(client, \"%1$s\")"
            .formatted(name, names(missing)));
  }

  private void checkFirst() {
    Document hello = hello();
    boolean router = "isdbgrid".equals(hello.getString("msg"));
    if (!hello.containsKey("setName") && !router) {
      throw new Refusal(
          "MongoDB's database %s is on a standalone server, which has no transactions. Run it as a replica set: start mongod with --replSet rs0, and call rs.initiate() once. One node is enough"
              .formatted(name));
    }
    if (hello.getInteger("maxWireVersion", 0) < OLDEST_WIRE_VERSION) {
      throw new Refusal(
          "MongoDB's database %s is on a server older than 6.0: upgrade it".formatted(name));
    }
    List<Schema> missing = missingCollections();
    if (!missing.isEmpty()) {
      throw lacks(missing);
    }
    if (router) {
      needed.forEach(this::requireUnsharded);
    }
  }

  /**
   * Refuses a sharded collection: two shards can give their rows the same id, and upserts need the
   * whole shard key.
   */
  private void requireUnsharded(Schema one) {
    if (statistics(one).getBoolean("sharded", false)) {
      throw new Refusal(
          "The collection %s of MongoDB's database %s is sharded, but Bowline's collections must each be on one shard: unshard it. Your own collections may be sharded"
              .formatted(one.collection(), name));
    }
  }

  private Document statistics(Schema one) {
    try {
      return timed.runCommand(new Document("collStats", one.collection()));
    } catch (MongoCommandException failure) {
      if (failure.getErrorCode() != NOT_IN_STABLE_API) {
        throw failure;
      }
      throw new Refusal(
          "MongoDB's database %s is on a sharded cluster, where Bowline must check that its collections are not sharded. The client may not send the command collStats for that, since its Stable API is strict: turn off strict in its ServerApi"
              .formatted(name));
    }
  }

  /**
   * A pipeline for the distinct values of a field, each as the {@code _id} of a document. Unlike
   * the command {@code distinct}, it is in the Stable API.
   */
  public static List<Bson> distinct(String field, Bson filter) {
    return List.of(Aggregates.match(filter), Aggregates.group("$" + field));
  }

  /** The distinct texts in a field of the documents that match a filter, sorted. */
  public Set<String> texts(Schema which, String field, Bson filter) {
    return collection(which)
        .aggregate(distinct(field, filter))
        .map(group -> group.getString("_id"))
        .into(new TreeSet<>());
  }

  /** The bytes of a binary field. */
  public static byte[] bytes(Document document, String field) {
    return document.get(field, Binary.class).getData();
  }

  /** A value for an update pipeline, in which a text that begins with a dollar names a field. */
  public static Document literal(Object value) {
    return new Document("$literal", value);
  }

  /** The server's time after this span, for an update pipeline. */
  public static Document nowPlus(Duration span) {
    return new Document("$add", List.of("$$NOW", span.toMillis()));
  }

  /** An update pipeline that sets these fields. */
  public static List<Document> set(Document fields) {
    return List.of(new Document("$set", fields));
  }

  /** Whether the other object uses the same database of the same client. */
  public boolean isSameAs(Mongo other) {
    return client.equals(other.client) && name.equals(other.name);
  }

  @Override
  public String toString() {
    return "MongoDB's database " + name;
  }
}
