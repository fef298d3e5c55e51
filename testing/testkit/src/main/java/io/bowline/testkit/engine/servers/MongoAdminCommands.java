// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.bson.Document;

/** Sets up replica sets of MongoDB and asks their members. Only this class needs the driver. */
public final class MongoAdminCommands {
  private static final int TIMEOUT_SECONDS = 2;

  /**
   * The election timeout: shorter than the default of 10 s, so that a test waits less for a
   * failover.
   */
  private static final int ELECTION_TIMEOUT_MILLIS = 3_000;

  private MongoAdminCommands() {}

  private static Optional<Document> tryAdminCommand(String hostAndPort, Document command) {
    String address =
        "mongodb://%s/?directConnection=true&timeoutMS=%d000"
            .formatted(hostAndPort, TIMEOUT_SECONDS);
    try (MongoClient client = MongoClients.create(address)) {
      return Optional.of(client.getDatabase("admin").runCommand(command));
    } catch (MongoException _) {
      return Optional.empty();
    }
  }

  /** Whether the server at this host and port answers. */
  public static boolean isReachable(String hostAndPort) {
    return tryAdminCommand(hostAndPort, new Document("hello", 1)).isPresent();
  }

  public static boolean isPrimary(String hostAndPort) {
    return tryAdminCommand(hostAndPort, new Document("hello", 1))
        .filter(hello -> hello.getBoolean("isWritablePrimary", false))
        .isPresent();
  }

  /** Whether the server is a primary or a secondary of a replica set. */
  public static boolean isPrimaryOrSecondary(String hostAndPort) {
    return tryAdminCommand(hostAndPort, new Document("hello", 1))
        .filter(hello ->
            hello.getBoolean("isWritablePrimary", false) || hello.getBoolean("secondary", false))
        .isPresent();
  }

  /** Asks a server to form a replica set; the caller waits for a primary, and may ask again. */
  public static void initiateReplicaSet(
      String server, String replicaSetName, List<String> members) {
    List<Document> numbered =
        IntStream.range(0, members.size())
            .mapToObj(i -> new Document("_id", i).append("host", members.get(i)))
            .toList();
    Document settings =
        new Document("electionTimeoutMillis", ELECTION_TIMEOUT_MILLIS)
            .append("heartbeatIntervalMillis", ELECTION_TIMEOUT_MILLIS / 6);
    var _ =
        tryAdminCommand(
            server,
            new Document(
                "replSetInitiate",
                new Document("_id", replicaSetName)
                    .append("members", numbered)
                    .append("settings", settings)));
  }
}
