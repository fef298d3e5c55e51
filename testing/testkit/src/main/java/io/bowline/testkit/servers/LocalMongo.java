// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.MongoAdminCommands;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A replica set of MongoDB as child processes on free loopback ports, with its own data folder.
 * {@link #close} removes both. {@link #kill} and {@link #pause} hit the current primary, and {@link
 * #start} and {@link #resume} bring that node back.
 *
 * <p>It runs the program that {@code $BOWLINE_MONGOD} names, or else the one that {@code
 * scripts/mongodb} has installed, or else {@code mongod} from the path. It needs {@code
 * mongodb-driver-sync} on the class path. Not thread-safe.
 */
public final class LocalMongo implements BrokerServer {
  private static final String REPLICA_SET_NAME = "bowline";

  private final ServerWorkspace folder = ServerWorkspace.create("mongodb");
  private final List<String> nodeAddresses = new ArrayList<>();
  private final List<ServerProcess> nodes = new ArrayList<>();
  private final boolean isReplicaSet;
  private String version = "";

  /** The node that was killed or paused last. */
  private int faultedNodeIndex;

  private LocalMongo(boolean isReplicaSet) {
    this.isReplicaSet = isReplicaSet;
  }

  /** Whether this machine has the server. */
  public static boolean isInstalled() {
    return findExecutable().isPresent();
  }

  private static Optional<Path> findExecutable() {
    String cache =
        System.getenv().getOrDefault("XDG_CACHE_HOME", System.getProperty("user.home") + "/.cache");
    return Stream.concat(
            Stream.of(
                System.getenv().getOrDefault("BOWLINE_MONGOD", ""),
                cache + "/bowline/mongodb/bin/mongod"),
            Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(directory -> directory + "/mongod"))
        .map(Path::of)
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst();
  }

  /**
   * Starts a replica set of one node, at {@code
   * mongodb://127.0.0.1:<port>/bowline?replicaSet=bowline}.
   *
   * @throws IllegalStateException if MongoDB is not installed, or does not serve clients in time
   */
  public static LocalMongo startNew() {
    return startNew(1);
  }

  /**
   * Starts a replica set of one or three nodes.
   *
   * @throws IllegalStateException if MongoDB is not installed, or does not serve clients in time
   */
  public static LocalMongo startNew(int nodes) {
    if (nodes != 1 && nodes != 3) {
      throw new IllegalArgumentException(
          "A replica set for tests has 1 or 3 nodes, but it was " + nodes);
    }
    return LocalServer.startOrCloseOnFailure(new LocalMongo(true), set -> set.startNodes(nodes));
  }

  /**
   * Starts a server without a replica set, and so without transactions.
   *
   * @throws IllegalStateException if MongoDB is not installed, or does not serve clients in time
   */
  public static LocalMongo startStandalone() {
    return LocalServer.startOrCloseOnFailure(new LocalMongo(false), server -> server.startNodes(1));
  }

  private void startNodes(int count) {
    Path program =
        findExecutable()
            .orElseThrow(
                () -> MissingServerPolicy.failOrSkipException("MongoDB", "scripts/mongodb"));
    version =
        folder
            .runAndGetOutput("version", List.of(program.toString(), "--version"), Patience.limit())
            .replaceFirst("(?s).*?version v([\\d.]+).*", "$1");
    for (int port : FreePorts.take(count)) {
      nodeAddresses.add("127.0.0.1:" + port);
      nodes.add(
          folder.newProcess(
              "node-" + port,
              prepareNodeCommand(program, port),
              ServerWorkspace.MINIMAL_ENVIRONMENT));
    }
    nodes.forEach(ServerProcess::start);
    for (int i = 0; i < count; i++) {
      String member = nodeAddresses.get(i);
      nodes.get(i).awaitReady(() -> MongoAdminCommands.isReachable(member), Patience.limit());
    }
    if (isReplicaSet) {
      nodes.getFirst().awaitReady(this::tryInitiateReplicaSet, Patience.limit());
      awaitPrimaryIndex();
    }
  }

  private boolean tryInitiateReplicaSet() {
    MongoAdminCommands.initiateReplicaSet(
        nodeAddresses.getFirst(), REPLICA_SET_NAME, nodeAddresses);
    return nodeAddresses.stream().allMatch(MongoAdminCommands::isPrimaryOrSecondary);
  }

  private List<String> prepareNodeCommand(Path program, int port) {
    Path data = folder.path().resolve("data-" + port);
    try {
      Files.createDirectory(data);
    } catch (IOException failure) {
      throw new UncheckedIOException("Cannot create " + data, failure);
    }
    List<String> words =
        new ArrayList<>(
            List.of(
                program.toString(),
                "--port",
                "" + port,
                "--bind_ip",
                "127.0.0.1",
                "--nounixsocket"));
    words.addAll(List.of("--dbpath", data.toString(), "--wiredTigerCacheSizeGB", "0.5", "--quiet"));
    words.addAll(List.of("--setParameter", "diagnosticDataCollectionEnabled=false"));
    if (isReplicaSet) {
      words.addAll(List.of("--replSet", REPLICA_SET_NAME, "--oplogSize", "1024"));
    }
    return words;
  }

  /** Waits until there is a primary, and returns its index. */
  private int awaitPrimaryIndex() {
    AtomicInteger found = new AtomicInteger();
    Patience.until(
        "MongoDB has a primary",
        () -> {
          found.set(
              IntStream.range(0, nodes.size())
                  .filter(i ->
                      nodes.get(i).isAlive() && MongoAdminCommands.isPrimary(nodeAddresses.get(i)))
                  .findFirst()
                  .orElse(-1));
          return found.get() >= 0;
        });
    return found.get();
  }

  @Override
  public String address() {
    return "mongodb://"
        + String.join(",", nodeAddresses)
        + "/bowline"
        + (isReplicaSet ? "?replicaSet=" + REPLICA_SET_NAME : "");
  }

  @Override
  public String origin() {
    return "local process, MongoDB "
        + version
        + (nodes.size() > 1 ? ", " + nodes.size() + " nodes" : "");
  }

  @Override
  public boolean breakable() {
    return true;
  }

  @Override
  public void kill() {
    faultedNodeIndex = awaitPrimaryIndex();
    nodes.get(faultedNodeIndex).kill();
  }

  @Override
  public void start() {
    nodes.get(faultedNodeIndex).start();
    nodes
        .get(faultedNodeIndex)
        .awaitReady(
            () -> MongoAdminCommands.isPrimaryOrSecondary(nodeAddresses.get(faultedNodeIndex)),
            Patience.limit());
    awaitPrimaryIndex();
  }

  @Override
  public void pause() {
    faultedNodeIndex = awaitPrimaryIndex();
    nodes.get(faultedNodeIndex).pause();
  }

  @Override
  public void resume() {
    nodes.get(faultedNodeIndex).resume();
  }

  @Override
  public void close() {
    folder.close();
  }
}
