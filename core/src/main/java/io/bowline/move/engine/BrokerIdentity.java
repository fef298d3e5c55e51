// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Cluster;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.Connected;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A broker as a connection sees it. Contains no secret.
 *
 * @param system such as {@code kafka}
 * @param hosts of the address, each with a port, which is 0 for the default
 */
public record BrokerIdentity(String system, Set<String> hosts, Cluster cluster) {
  private static final Pattern LOOPBACK = Pattern.compile("(localhost|127\\.0\\.0\\.1):(\\d+)");

  /** The kinds of broker on which two namespaces may lead to the same topics. */
  private static final Set<String> SYSTEMS_THAT_MAY_IGNORE_NAMESPACES = Set.of("rocketmq");

  /** How sure it is that two identities mean one broker, in rising order. */
  public enum MatchLevel {
    DIFFERENT,
    UNKNOWN,
    /**
     * Both identities have the same address, but the broker does not say whether it is still the
     * same cluster.
     */
    SAME_ADDRESS,
    SAME_CLUSTER;

    public boolean isSame() {
      return this == SAME_ADDRESS || this == SAME_CLUSTER;
    }
  }

  /** Asks the broker for its identity; empty if its transport does not identify clusters. */
  public static Optional<BrokerIdentity> fetchFrom(Connected broker) {
    try {
      return broker
          .transport()
          .admin()
          .cluster()
          .map(cluster -> of(broker.config().address(), cluster));
    } catch (UnsupportedOperationException _) {
      return Optional.empty(); // a transport without an admin can still send and receive
    }
  }

  public static BrokerIdentity of(BrokerAddress address, Cluster cluster) {
    return new BrokerIdentity(Transports.system(address), Set.copyOf(address.hosts(0)), cluster);
  }

  /**
   * A positive number that changes when a service is moved to another broker. It may also change
   * with the address or the rights, so it is compared only among the instances of one service.
   */
  public static long fetchFingerprint(Connected broker) {
    BrokerIdentity identity = fetchFrom(broker).orElseGet(() -> ofAddress(broker));
    Set<String> names =
        identity.cluster.names().isEmpty() ? identity.hosts : identity.cluster.names();
    return 1
        + Integer.toUnsignedLong(
            List.of(identity.system, identity.cluster.namespace(), names).hashCode());
  }

  /** What the address alone says about a broker. */
  static BrokerIdentity ofAddress(Connected broker) {
    return of(broker.config().address(), new Cluster("", Set.of(), Set.of()));
  }

  public MatchLevel match(BrokerIdentity other) {
    boolean separated =
        !SYSTEMS_THAT_MAY_IGNORE_NAMESPACES.contains(system)
            && !cluster.namespace().equals(other.cluster.namespace());
    if (!system.equals(other.system) || separated) {
      return MatchLevel.DIFFERENT;
    }
    if (!Collections.disjoint(cluster.ids(), other.cluster.ids())) {
      return MatchLevel.SAME_CLUSTER;
    }
    boolean named = !cluster.names().isEmpty() && !other.cluster.names().isEmpty();
    if (named && Collections.disjoint(cluster.names(), other.cluster.names())) {
      return MatchLevel.DIFFERENT;
    }
    return sharesAddress(other) ? MatchLevel.SAME_ADDRESS : MatchLevel.UNKNOWN;
  }

  private boolean sharesAddress(BrokerIdentity other) {
    return system.equals(other.system)
        && cluster.namespace().equals(other.cluster.namespace())
        && !Collections.disjoint(hosts, other.hosts);
  }

  /** Whether one address has led to two clusters. */
  boolean isOtherClusterAtSameAddress(BrokerIdentity other) {
    return sharesAddress(other) && match(other) == MatchLevel.DIFFERENT;
  }

  /**
   * Whether both brokers are of one kind and on this machine, and the earlier one has stopped: a
   * container for development gets a new id at each start, and often a new port.
   */
  boolean replacesStoppedLocalBroker(BrokerIdentity earlier) {
    return system.equals(earlier.system)
        && hosts.stream().allMatch(LOOPBACK.asMatchPredicate())
        && (sharesAddress(earlier)
            || earlier.hosts.stream().allMatch(BrokerIdentity::isFreeLocalPort));
  }

  /**
   * Whether nothing listens on this local port. The check binds the port instead of connecting,
   * which would disturb whatever has the port by now.
   */
  private static boolean isFreeLocalPort(String hostAndPort) {
    Matcher local = LOOPBACK.matcher(hostAndPort);
    if (!local.matches() || local.group(2).equals("0")) {
      return false;
    }
    int port = Integer.parseInt(local.group(2));
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public String toString() {
    String namespace = cluster.namespace();
    return system
        + "://"
        + hosts.stream()
            .map(host -> host.replaceFirst(":0$", ""))
            .sorted()
            .collect(Collectors.joining(","))
        + (namespace.isEmpty() ? "" : "/" + namespace);
  }
}
