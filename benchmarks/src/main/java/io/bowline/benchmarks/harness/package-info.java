// SPDX-License-Identifier: Apache-2.0
/** Plays scenarios: turns of several contestants at one place, and a table of what they brought. */
@NullMarked
package io.bowline.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
