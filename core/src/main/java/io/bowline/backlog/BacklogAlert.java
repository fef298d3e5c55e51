// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog;

/**
 * A backlog crossed a threshold. Immutable.
 *
 * @param topic the topic
 * @param group the group
 * @param high whether it became high; otherwise it is low again
 * @param backlog the backlog
 * @param advice what would help, at the rates since the backlog began to build up. After a sudden
 *     burst these are not known yet, and {@code ReliableConsumer.backlogAdvice()} has the advice
 *     one check later
 */
public record BacklogAlert(
    String topic, String group, boolean high, BacklogView backlog, BacklogAdvice advice) {}
