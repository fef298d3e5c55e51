// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

/**
 * The capacity for a backlog, as one member knows it. Immutable.
 *
 * @param concurrency the most messages that this member handles at once
 * @param members the number of members, estimated from the lanes of this one; 0 if unknown
 * @param lanes the number of lanes of the topic if it limits the number of members; else 0
 * @param perSecond the rate limit of this member; infinite without one
 * @param heldBack why no handler is called at the moment; empty if they are
 */
public record Team(int concurrency, int members, int lanes, double perSecond, String heldBack) {}
