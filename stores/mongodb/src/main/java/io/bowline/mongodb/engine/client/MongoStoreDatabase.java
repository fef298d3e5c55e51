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
import io.bowline.engine.LibraryJars;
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
public final class MongoStoreDatabase {
  private static final Logger log = LoggerFactory.getLogger(MongoStoreDatabase.class);

  /** How long an operation or a transaction of a store may take: 7 s. */
  public static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(7);

  private static final String MAJORITY = "majority";
  private static final String TRANSACTION_LIFETIME_PARAMETER = "transactionLifetimeLimitSeconds";
  private static final Duration DEFAULT_TRANSACTION_LIFETIME = Duration.ofSeconds(60);
  private static final int MIN_WIRE_VERSION = 17;
  private static final int NOT_IN_STABLE_API_CODE = 323;
  private static final int SNAPSHOT_TOO_OLD_CODE = 239;
  private static final int MAX_SNAPSHOT_ATTEMPTS = 3;

  /** How often the collections are checked, since tests and restores drop them: every minute. */
  private static final Duration COLLECTION_CHECK_INTERVAL = Duration.ofMinutes(1);

  private final MongoClient client;
  private final String databaseName;
  private final List<MongoStoreCollection> requiredCollections;
  private final MongoDatabase databaseWithoutTimeout;
  private final MongoDatabase databaseWithTimeout;

  /** The latest time of the cluster that a write or a snapshot of this object has seen. */
  private final LongAccumulator latestClusterTime =
      new LongAccumulator(MongoStoreDatabase::laterClusterTime, 0);

  /** When the collections are to be checked again, as a time of {@link System#nanoTime}. */
  private final AtomicLong nextCollectionCheckNanos = new AtomicLong();

  private volatile boolean firstSetupCheckPassed;
  private volatile boolean defaultWriteConcernIsMajority;

  /** A server that cannot be used, or collections that are missing. */
  public static final class Refusal extends IllegalStateException {
    private static final long serialVersionUID = 1;

    Refusal(String message) {
      super(message);
    }
  }

  /** Wraps a database for a store that needs these collections, without contacting the server. */
  public MongoStoreDatabase(
      MongoClient client, String databaseName, MongoStoreCollection... neededCollections) {
    this.client = client;
    this.databaseName = databaseName;
    this.requiredCollections = List.of(neededCollections);
    this.databaseWithoutTimeout =
        client
            .getDatabase(databaseName)
            .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
            .withReadPreference(ReadPreference.primary())
            .withReadConcern(ReadConcern.MAJORITY)
            .withWriteConcern(WriteConcern.MAJORITY);
    try {
      this.databaseWithTimeout =
          databaseWithoutTimeout.withTimeout(OPERATION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (NoSuchMethodError old) {
      throw new IllegalStateException(
          "MongoDB's stores cannot limit the time of an operation with "
              + LibraryJars.nameOf(MongoClient.class)
              + ". Use org.mongodb:mongodb-driver-sync 5.5.2 or later",
          old);
    }
  }

  /** Returns an object for the same database that requires other collections, for another store. */
  public MongoStoreDatabase withRequiredCollections(MongoStoreCollection... neededCollections) {
    return new MongoStoreDatabase(client, databaseName, neededCollections);
  }

  /** A collection for operations outside a transaction. */
  public MongoCollection<Document> collection(MongoStoreCollection schema) {
    return databaseWithTimeout.getCollection(schema.collectionName());
  }

  /** A collection for operations in a transaction, whose settings apply. */
  public MongoCollection<Document> collectionForTransaction(MongoStoreCollection schema) {
    return databaseWithoutTimeout.getCollection(schema.collectionName());
  }

  /** Fails if the server has aborted the transaction, as it does after any failed write. */
  public void verifyNotAborted(ClientSession session, MongoStoreCollection readable) {
    var _ = collectionForTransaction(readable).find(session, new Document("_id", "")).first();
  }

  public ClientSession startSession() {
    return client.startSession();
  }

  /** Creates all collections and indexes that are missing. */
  public void createCollections() {
    runOperation(
        "Creating Bowline's collections",
        () -> {
          Arrays.stream(MongoStoreCollection.values())
              .forEach(one -> one.createIfMissing(databaseWithoutTimeout));
          return true;
        });
  }

  /**
   * Runs operations.
   *
   * @param description for errors, such as {@code "Reading outbox shop"}
   * @throws MongoStoreException if one fails
   * @throws Refusal if the database cannot be used
   */
  public <T> T runOperation(String description, Supplier<T> work) {
    try {
      checkSetupIfDue();
      return runRecreatingMissingIndexes(work);
    } catch (MongoException failure) {
      String remedy =
          failure.getCode() == SNAPSHOT_TOO_OLD_CODE
              ? ". Set the server's parameter minSnapshotHistoryWindowInSeconds to 10 or more"
              : "";
      throw new MongoStoreException(
          "%s in MongoDB's database %s failed: %s%s"
              .formatted(description, databaseName, failure.getMessage(), remedy),
          failure);
    }
  }

  private <T> T runRecreatingMissingIndexes(Supplier<T> work) {
    try {
      return work.get();
    } catch (MongoException failure) {
      if (!MongoFailureClassifier.isMissingIndex(failure)) {
        throw failure;
      }
      recreateMissingCollections();
      return work.get();
    }
  }

  /** As {@link #runOperation}, with writes that every later {@link #readSnapshot} must show. */
  public <T> T runWrite(String description, Function<ClientSession, T> work) {
    return runOperation(
        description,
        () -> {
          try (ClientSession session = startSession()) {
            T result = work.apply(session);
            BsonTimestamp time = session.getOperationTime();
            latestClusterTime.accumulate(time == null ? 0 : time.getValue());
            return result;
          }
        });
  }

  /** As {@link #runWrite}, in a transaction that is repeated after conflicts. */
  public <T> T runTransaction(String description, Function<ClientSession, T> work) {
    return runWrite(
        description,
        session -> MongoTransactionRunner.runWithRetries(session, OPERATION_TIMEOUT, work::apply));
  }

  /**
   * As {@link #runOperation}, with reads that all see the same state, which no failover can undo. A
   * primary that is new, or that has been replaced, may offer an older state than an earlier call
   * has seen; that is refused.
   */
  public <T> T readSnapshot(String description, Function<ClientSession, T> work) {
    return runOperation(
        description,
        () -> {
          for (int attempt = 0; attempt < MAX_SNAPSHOT_ATTEMPTS; attempt++) {
            long least = latestClusterTime.get();
            try (ClientSession session =
                client.startSession(ClientSessionOptions.builder().snapshot(true).build())) {
              T result = work.apply(session);
              BsonTimestamp time = session.getSnapshotTimestamp();
              if (time == null || laterClusterTime(least, time.getValue()) == time.getValue()) {
                latestClusterTime.accumulate(time == null ? 0 : time.getValue());
                return result;
              }
            }
          }
          latestClusterTime.reset(); // the cluster may have been restored with an earlier clock
          throw new MongoClientException(
              "the primary returned an outdated state, as during a failover");
        });
  }

  private static long laterClusterTime(long one, long other) {
    return Long.compareUnsigned(one, other) > 0 ? one : other;
  }

  /** The server's time in milliseconds since 1970. */
  public long queryNowMillis() {
    return runHelloCommand().getDate("localTime").toInstant().toEpochMilli();
  }

  private Document runHelloCommand() {
    return databaseWithTimeout.runCommand(new Document("hello", 1), ReadPreference.primary());
  }

  /**
   * Checks that a failover cannot undo the transaction of a session once it is committed.
   *
   * @param errorPrefix the start of the error
   */
  public void requireMajorityWriteConcern(ClientSession session, String errorPrefix) {
    WriteConcern concern = session.getTransactionOptions().getWriteConcern();
    Object named = concern == null ? null : concern.getWObject();
    if (named == null && defaultWriteConcernIsMajority) {
      return;
    }
    String w = named == null ? defaultWriteConcern().orElse(MAJORITY) : named.toString();
    if (!w.equals(MAJORITY)) {
      throw new Refusal(
          "%s, since the transaction has %s write concern w=%s, and a failover could undo its commit. Use w=majority, in the connection string or the options of the transaction"
              .formatted(errorPrefix, named == null ? "the server's default" : "the", w));
    }
    if (named == null) {
      defaultWriteConcernIsMajority = true;
    }
  }

  /** The {@code w} of writes that name no concern; empty if the account may not read it. */
  private Optional<String> defaultWriteConcern() {
    try {
      Document answer = runAdminCommand(new Document("getDefaultRWConcern", 1));
      return Optional.of(
          String.valueOf(answer.get("defaultWriteConcern", new Document("w", 1)).get("w")));
    } catch (MongoCommandException failure) {
      log.debug("The default write concern could not be read", failure);
      Document hello = runHelloCommand(); // with arbiters, the default write concern is w=1
      return hello.containsKey("arbiters") ? Optional.of("1") : Optional.empty();
    }
  }

  /** How long the server lets a transaction live; its default if that cannot be read. */
  public Duration queryTransactionLifetimeLimit() {
    try {
      Document answer =
          runAdminCommand(
              new Document("getParameter", 1).append(TRANSACTION_LIFETIME_PARAMETER, 1));
      return Duration.ofSeconds(
          answer.get(TRANSACTION_LIFETIME_PARAMETER, Number.class).longValue());
    } catch (MongoException failure) {
      log.debug("{} could not be read", TRANSACTION_LIFETIME_PARAMETER, failure);
      return DEFAULT_TRANSACTION_LIFETIME;
    }
  }

  private Document runAdminCommand(Document command) {
    return client
        .getDatabase("admin")
        .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
        .withTimeout(OPERATION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .runCommand(command);
  }

  /**
   * Checks the server and the collections, until that has succeeded once. After that, one caller a
   * minute restores the collections if they are gone.
   *
   * @throws Refusal if they cannot be used
   */
  public void checkSetupIfDue() {
    long now = System.nanoTime();
    long due = nextCollectionCheckNanos.get();
    if (!firstSetupCheckPassed) {
      checkServerAndCollections();
      nextCollectionCheckNanos.set(now + COLLECTION_CHECK_INTERVAL.toNanos());
      firstSetupCheckPassed = true;
    } else if (now - due >= 0
        && nextCollectionCheckNanos.compareAndSet(due, now + COLLECTION_CHECK_INTERVAL.toNanos())) {
      try {
        recreateMissingCollections();
      } catch (MongoException | Refusal failure) { // the caller's own operation may still work
        log.warn("The collections of {} could not be checked: {}", this, failure.getMessage());
      }
    }
  }

  /**
   * MongoDB creates a dropped collection at its next write, but without the indexes by which the
   * outbox is read and the inbox expires.
   */
  private void recreateMissingCollections() {
    List<MongoStoreCollection> missing = missingCollections();
    if (missing.isEmpty()) {
      return;
    }
    try {
      missing.forEach(one -> one.createIfMissing(databaseWithTimeout));
    } catch (MongoCommandException refused) {
      log.debug("Collections of {} could not be created", this, refused);
      throw missingCollectionsError(missing);
    }
    log.warn(
        "{} had lost the collections {} or their indexes, which are now created again",
        this,
        collectionNames(missing));
  }

  private List<MongoStoreCollection> missingCollections() {
    return requiredCollections.stream().filter(one -> !one.existsIn(databaseWithTimeout)).toList();
  }

  private static List<String> collectionNames(List<MongoStoreCollection> collections) {
    return collections.stream().map(MongoStoreCollection::collectionName).toList();
  }

  private Refusal missingCollectionsError(List<MongoStoreCollection> missing) {
    return new Refusal(
        "MongoDB's database %s lacks the collections %s, or their indexes. Create them with MongoSchema.create(client, \"%1$s\")"
            .formatted(databaseName, collectionNames(missing)));
  }

  private void checkServerAndCollections() {
    Document hello = runHelloCommand();
    boolean router = "isdbgrid".equals(hello.getString("msg"));
    if (!hello.containsKey("setName") && !router) {
      throw new Refusal(
          "MongoDB's database %s is on a standalone server, which has no transactions. Run it as a replica set: start mongod with --replSet rs0, and call rs.initiate() once. One node is enough"
              .formatted(databaseName));
    }
    if (hello.getInteger("maxWireVersion", 0) < MIN_WIRE_VERSION) {
      throw new Refusal(
          "MongoDB's database %s is on a server older than 6.0: upgrade it"
              .formatted(databaseName));
    }
    List<MongoStoreCollection> missing = missingCollections();
    if (!missing.isEmpty()) {
      throw missingCollectionsError(missing);
    }
    if (router) {
      requiredCollections.forEach(this::requireUnsharded);
    }
  }

  /**
   * Refuses a sharded collection: two shards can give their rows the same id, and upserts need the
   * whole shard key.
   */
  private void requireUnsharded(MongoStoreCollection schema) {
    if (readCollectionStats(schema).getBoolean("sharded", false)) {
      throw new Refusal(
          "The collection %s of MongoDB's database %s is sharded, but Bowline's collections must each be on one shard: unshard it. Your own collections may be sharded"
              .formatted(schema.collectionName(), databaseName));
    }
  }

  private Document readCollectionStats(MongoStoreCollection schema) {
    try {
      return databaseWithTimeout.runCommand(new Document("collStats", schema.collectionName()));
    } catch (MongoCommandException failure) {
      if (failure.getErrorCode() != NOT_IN_STABLE_API_CODE) {
        throw failure;
      }
      throw new Refusal(
          "MongoDB's database %s is on a sharded cluster, where Bowline must check that its collections are not sharded. The client may not send the command collStats for that, since its Stable API is strict: turn off strict in its ServerApi"
              .formatted(databaseName));
    }
  }

  /**
   * A pipeline for the distinct values of a field, each as the {@code _id} of a document. Unlike
   * the command {@code distinct}, it is in the Stable API.
   */
  public static List<Bson> distinctPipeline(String field, Bson filter) {
    return List.of(Aggregates.match(filter), Aggregates.group("$" + field));
  }

  /** The distinct texts in a field of the documents that match a filter, sorted. */
  public Set<String> findDistinctTexts(MongoStoreCollection schema, String field, Bson filter) {
    return collection(schema)
        .aggregate(distinctPipeline(field, filter))
        .map(group -> group.getString("_id"))
        .into(new TreeSet<>());
  }

  /** The bytes of a binary field. */
  public static byte[] readBytes(Document document, String field) {
    return document.get(field, Binary.class).getData();
  }

  /**
   * Wraps a value as a literal for an update pipeline, which would otherwise take a text that
   * begins with a dollar for a field name.
   */
  public static Document literal(Object value) {
    return new Document("$literal", value);
  }

  /** The server's time after this span, for an update pipeline. */
  public static Document serverTimePlusExpression(Duration span) {
    return new Document("$add", List.of("$$NOW", span.toMillis()));
  }

  /** An update pipeline that sets these fields. */
  public static List<Document> setFieldsPipeline(Document fields) {
    return List.of(new Document("$set", fields));
  }

  /** Whether the other object uses the same database of the same client. */
  public boolean isSameDatabase(MongoStoreDatabase other) {
    return client.equals(other.client) && databaseName.equals(other.databaseName);
  }

  @Override
  public String toString() {
    return "MongoDB's database " + databaseName;
  }
}
