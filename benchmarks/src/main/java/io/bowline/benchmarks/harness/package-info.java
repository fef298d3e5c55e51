// SPDX-License-Identifier: Apache-2.0
/** Runs scenarios: turns of several contestants in one environment, and a table of results. */
@NullMarked
package io.bowline.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
