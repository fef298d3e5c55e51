// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the nodes of locks with the user's client, in the background and with a time
 * limit. Each method throws {@link ZooKeeperStoreException} if it failed, or its result is unknown.
 * Thread-safe.
 */
final class LockNodeClient {
  private static final Logger log = LoggerFactory.getLogger(LockNodeClient.class);

  /** The most characters of a lock's name in the data of its node, where only people read it. */
  private static final int MAX_LOCK_NAME_CHARS_IN_DATA = 200;

  /**
   * The suffix in the name of a lock node whose data begins with its lease duration. Nodes without
   * it last as long as their ZooKeeper session.
   */
  static final String LEASED_NODE_SUFFIX = "-leased";

  private static final Pattern LEASE_MILLIS_PATTERN = Pattern.compile("(\\d{1,18}) ");
  private static final Duration REQUEST_TIMEOUT = ZooKeeperLockLeases.ANSWER_WITHIN;

  /**
   * How often a node is created before a missing parent counts as an error: 5. The server may
   * delete each of the four containers above it just after Curator has found it.
   */
  private static final int MAX_CREATE_ATTEMPTS = 5;

  private final CuratorFramework client;

  LockNodeClient(CuratorFramework client) {
    this.client = client;
  }

  boolean isConnected() {
    return client.getZookeeperClient().isConnected();
  }

  /** The answer to a request about a node; empty if the node does not exist. */
  private static Optional<CuratorEvent> sendAndAwaitAnswer(
      String operation, ZooKeeperAnswerWaiter.BackgroundRequest request, Duration timeout) {
    ZooKeeperAnswerWaiter answer = new ZooKeeperAnswerWaiter(operation, _ -> {});
    CuratorEvent event = answer.sendAndAwait(request, timeout);
    return switch (ZooKeeperAnswerWaiter.resultCodeOf(event)) {
      case OK -> Optional.of(event);
      case NONODE -> Optional.empty();
      default -> throw answer.unexpectedAnswerError(event);
    };
  }

  /** The children of a node; empty if the node does not exist. */
  List<String> listChildren(String operation, String parentPath) {
    return sendAndAwaitAnswer(
            operation,
            to -> client.getChildren().inBackground(to).forPath(parentPath),
            REQUEST_TIMEOUT)
        .map(CuratorEvent::getChildren)
        .orElse(List.of());
  }

  /**
   * Creates an ephemeral node. If the result is unknown, a node that was created after all would
   * lock its name for the whole session, so it is deleted.
   */
  Stat createEphemeral(String operation, String path, String lockName, Duration lease) {
    return createWithRetries(operation, path, encodeNodeData(lockName, lease), MAX_CREATE_ATTEMPTS);
  }

  private Stat createWithRetries(String operation, String path, byte[] data, int attemptsLeft) {
    ZooKeeperAnswerWaiter answer =
        new ZooKeeperAnswerWaiter(operation, code -> deleteIfPossiblyCreated(path, code));
    Stat stat = new Stat();
    CuratorEvent event =
        answer.sendAndAwait(
            to ->
                client
                    .create()
                    .storingStatIn(stat)
                    .creatingParentContainersIfNeeded()
                    .withMode(CreateMode.EPHEMERAL)
                    .inBackground(to)
                    .forPath(path, data),
            REQUEST_TIMEOUT);
    Code code = ZooKeeperAnswerWaiter.resultCodeOf(event);
    if (code == Code.NONODE && attemptsLeft > 1) {
      return createWithRetries(operation, path, data, attemptsLeft - 1);
    }
    if (code != Code.OK) {
      deleteIfPossiblyCreated(path, code);
      throw answer.unexpectedAnswerError(event);
    }
    return stat;
  }

  /**
   * Encodes the data of a lock's node: the lease in milliseconds, a space, and the beginning of the
   * lock's name.
   */
  private static byte[] encodeNodeData(String lockName, Duration lease) {
    return (lease.toMillis()
            + " "
            + lockName.substring(0, Math.min(lockName.length(), MAX_LOCK_NAME_CHARS_IN_DATA)))
        .getBytes(UTF_8);
  }

  private void deleteIfPossiblyCreated(String path, Code createResult) {
    if (createResult != Code.NONODE && createResult != Code.NOAUTH) {
      deleteInBackground(path);
    }
  }

  /** Deletes a node without waiting, and retries until it is deleted or the session has ended. */
  void deleteInBackground(String path) {
    try {
      client.delete().guaranteed().inBackground().forPath(path);
    } catch (Exception closed) {
      log.debug("{} cannot be deleted; it disappears with its session", path, closed);
    }
  }

  /** Removes the node and waits for that; without a connection it throws, and removes it later. */
  void deleteAndAwait(String operation, String path) {
    if (!isConnected()) {
      deleteInBackground(path);
      throw new ZooKeeperStoreException(
          operation + " in ZooKeeper is delayed until there is a connection", null);
    }
    sendAndAwaitAnswer(
        operation,
        to -> client.delete().guaranteed().inBackground(to).forPath(path),
        REQUEST_TIMEOUT);
  }

  /** Whether a node exists and was created before ours. */
  boolean existsAndWasCreatedBefore(String operation, String path, Stat ownNode) {
    return sendAndAwaitAnswer(
            operation, to -> client.checkExists().inBackground(to).forPath(path), REQUEST_TIMEOUT)
        .filter(event -> event.getStat().getCzxid() < ownNode.getCzxid())
        .isPresent();
  }

  /** Renews a lease by rewriting the data of its lock node; empty if the node does not exist. */
  Optional<Stat> writeRenewal(
      String operation, String path, String lockName, Duration lease, Duration timeout) {
    return sendAndAwaitAnswer(
            operation,
            to -> client.setData().inBackground(to).forPath(path, encodeNodeData(lockName, lease)),
            timeout)
        .map(CuratorEvent::getStat);
  }

  /** The last write of a node, and how long its holder relies on it. */
  record Renewal(int version, Duration lease) {}

  /**
   * Reads the last renewal of a node; empty if the node does not exist, or does not state its
   * lease.
   */
  Optional<Renewal> readLastRenewal(String operation, String path) {
    if (!path.endsWith(LEASED_NODE_SUFFIX)) {
      return Optional.empty();
    }
    return sendAndAwaitAnswer(
            operation, to -> client.getData().inBackground(to).forPath(path), REQUEST_TIMEOUT)
        .flatMap(LockNodeClient::parseRenewal);
  }

  private static Optional<Renewal> parseRenewal(CuratorEvent node) {
    Matcher lease = LEASE_MILLIS_PATTERN.matcher(new String(node.getData(), UTF_8));
    return lease.lookingAt()
        ? Optional.of(
            new Renewal(
                node.getStat().getVersion(), Duration.ofMillis(Long.parseLong(lease.group(1)))))
        : Optional.empty();
  }

  /** Deletes a node unless it was renewed again, and returns whether it is gone. */
  boolean deleteUnlessRenewed(String operation, String path, Renewal lastRenewal) {
    ZooKeeperAnswerWaiter answer = new ZooKeeperAnswerWaiter(operation, _ -> {});
    CuratorEvent event =
        answer.sendAndAwait(
            to -> client.delete().withVersion(lastRenewal.version).inBackground(to).forPath(path),
            REQUEST_TIMEOUT);
    return switch (ZooKeeperAnswerWaiter.resultCodeOf(event)) {
      case OK, NONODE -> true;
      case BADVERSION -> false;
      default -> throw answer.unexpectedAnswerError(event);
    };
  }
}
