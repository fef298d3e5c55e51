// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

/**
 * A row of the README: one contestant of a benchmark beside its yardstick.
 *
 * @param work what it measures, for readers
 * @param baseline the yardstick, for readers
 * @param table how the title of its table begins
 * @param cells the first cells of its line there
 */
record Row(String work, String baseline, String table, String cells) {}
