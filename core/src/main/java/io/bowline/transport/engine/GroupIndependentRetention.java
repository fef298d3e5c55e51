// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

/**
 * Marks the admin of a broker that keeps messages whether or not their groups exist. If it refuses
 * to count a group's backlog, that does not show that the group misses messages.
 */
public interface GroupIndependentRetention {}
