// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

/**
 * The numbers of messages in a run, by what became of them.
 *
 * @param unknown with the outcome UNKNOWN, or none because their sender was killed
 * @param repeated that took effect more than once
 * @param waiting confirmed, without an effect, and in the broker, the outbox or the retry store
 * @param missing confirmed, and found nowhere
 */
public record ProofMessageCounts(
    long sent,
    long confirmed,
    long rejected,
    long unknown,
    long effects,
    long repeated,
    long deadLetters,
    long waiting,
    long missing,
    long gaps) {}
