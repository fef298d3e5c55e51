// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.Set;

/**
 * What a broker says about the cluster that it belongs to, whatever host name it was reached by.
 * For transports. Stores record it, so that a service notices a change of its broker. Immutable.
 *
 * @param namespace the part of the cluster that has topics of its own, such as a virtual host;
 *     empty if there is none
 * @param names what every node of the cluster answers alike. Two clusters differ if both have
 *     names, and none in common. Empty if they are unknown
 * @param ids what no other cluster answers, although its own nodes may answer differently. Two
 *     clusters are the same if they have one in common. Empty if they are unknown
 */
public record Cluster(String namespace, Set<String> names, Set<String> ids) {
  /** Makes the sets unmodifiable. */
  public Cluster {
    names = Set.copyOf(names);
    ids = Set.copyOf(ids);
  }
}
