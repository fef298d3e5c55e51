// SPDX-License-Identifier: Apache-2.0
/** How long an operator waits for the summary of many dead letters. */
@NullMarked
package io.bowline.benchmarks.letters;

import org.jspecify.annotations.NullMarked;
