// SPDX-License-Identifier: Apache-2.0
/** Services with little traffic: their start, their delays, and the cost of doing nothing. */
@NullMarked
package io.bowline.benchmarks.quiet;

import org.jspecify.annotations.NullMarked;
