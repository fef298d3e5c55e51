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
final class LockNodes {
  private static final Logger log = LoggerFactory.getLogger(LockNodes.class);

  /** The most characters of a lock's name in the data of its node, where only people read it. */
  private static final int SHOWN = 200;

  /**
   * Ends the name of a node whose data begins with its lease. Other nodes last for their session.
   */
  static final String LEASED = "-leased";

  private static final Pattern LEASE = Pattern.compile("(\\d{1,18}) ");
  private static final Duration WITHIN = ZooKeeperLockLeases.ANSWER_WITHIN;

  /**
   * How often a node is created before a missing parent counts as an error: 5. The server may
   * delete each of the four containers above it just after Curator has found it.
   */
  private static final int MAX_CREATES = 5;

  private final CuratorFramework client;

  LockNodes(CuratorFramework client) {
    this.client = client;
  }

  boolean isConnected() {
    return client.getZookeeperClient().isConnected();
  }

  /** The answer to a request about a node; empty if the node does not exist. */
  private static Optional<CuratorEvent> ask(
      String what, Answer.Question question, Duration within) {
    Answer answer = new Answer(what, unused -> {});
    CuratorEvent event = answer.to(question, within);
    return switch (Answer.code(event)) {
      case OK -> Optional.of(event);
      case NONODE -> Optional.empty();
      default -> throw answer.refusal(event);
    };
  }

  /** The children of a node; empty if the node does not exist. */
  List<String> below(String what, String place) {
    return ask(what, to -> client.getChildren().inBackground(to).forPath(place), WITHIN)
        .map(CuratorEvent::getChildren)
        .orElse(List.of());
  }

  /**
   * Creates an ephemeral node. If the result is unknown, a node that was created after all would
   * lock its name for the whole session, so it is deleted.
   */
  Stat make(String what, String path, String name, Duration lease) {
    return make(what, path, data(name, lease), MAX_CREATES);
  }

  private Stat make(String what, String path, byte[] data, int attempts) {
    Answer answer = new Answer(what, code -> removeUnlessNever(path, code));
    Stat stat = new Stat();
    CuratorEvent event =
        answer.to(
            to ->
                client
                    .create()
                    .storingStatIn(stat)
                    .creatingParentContainersIfNeeded()
                    .withMode(CreateMode.EPHEMERAL)
                    .inBackground(to)
                    .forPath(path, data),
            WITHIN);
    Code code = Answer.code(event);
    if (code == Code.NONODE && attempts > 1) {
      return make(what, path, data, attempts - 1);
    }
    if (code != Code.OK) {
      removeUnlessNever(path, code);
      throw answer.refusal(event);
    }
    return stat;
  }

  /** The lease in milliseconds, a space, and the beginning of the name. */
  private static byte[] data(String name, Duration lease) {
    return (lease.toMillis() + " " + name.substring(0, Math.min(name.length(), SHOWN)))
        .getBytes(UTF_8);
  }

  private void removeUnlessNever(String path, Code made) {
    if (made != Code.NONODE && made != Code.NOAUTH) {
      remove(path);
    }
  }

  /** Deletes a node without waiting, and retries until it is deleted or the session has ended. */
  void remove(String path) {
    try {
      client.delete().guaranteed().inBackground().forPath(path);
    } catch (Exception closed) {
      log.debug("{} cannot be deleted; it disappears with its session", path, closed);
    }
  }

  /** Removes the node and waits for that; without a connection it throws, and removes it later. */
  void delete(String what, String path) {
    if (!isConnected()) {
      remove(path);
      throw new ZooKeeperStoreException(
          what + " in ZooKeeper is delayed until there is a connection", null);
    }
    ask(what, to -> client.delete().guaranteed().inBackground(to).forPath(path), WITHIN);
  }

  /** Whether a node exists and was created before ours. */
  boolean isOlder(String what, String path, Stat ours) {
    return ask(what, to -> client.checkExists().inBackground(to).forPath(path), WITHIN)
        .filter(event -> event.getStat().getCzxid() < ours.getCzxid())
        .isPresent();
  }

  /** Writes a node; empty if it does not exist. */
  Optional<Stat> touch(String what, String path, String name, Duration lease, Duration within) {
    return ask(
            what, to -> client.setData().inBackground(to).forPath(path, data(name, lease)), within)
        .map(CuratorEvent::getStat);
  }

  /** The last write of a node, and how long its holder relies on it. */
  record Renewal(int version, Duration lease) {}

  /**
   * Reads the last renewal of a node; empty if the node does not exist, or does not state its
   * lease.
   */
  Optional<Renewal> lastRenewal(String what, String path) {
    if (!path.endsWith(LEASED)) {
      return Optional.empty();
    }
    return ask(what, to -> client.getData().inBackground(to).forPath(path), WITHIN)
        .flatMap(LockNodes::renewal);
  }

  private static Optional<Renewal> renewal(CuratorEvent node) {
    Matcher lease = LEASE.matcher(new String(node.getData(), UTF_8));
    return lease.lookingAt()
        ? Optional.of(
            new Renewal(
                node.getStat().getVersion(), Duration.ofMillis(Long.parseLong(lease.group(1)))))
        : Optional.empty();
  }

  /** Deletes a node unless it was renewed again, and returns whether it is gone. */
  boolean deleteUnlessRenewed(String what, String path, Renewal last) {
    Answer answer = new Answer(what, unused -> {});
    CuratorEvent event =
        answer.to(
            to -> client.delete().withVersion(last.version).inBackground(to).forPath(path), WITHIN);
    return switch (Answer.code(event)) {
      case OK, NONODE -> true;
      case BADVERSION -> false;
      default -> throw answer.refusal(event);
    };
  }
}
