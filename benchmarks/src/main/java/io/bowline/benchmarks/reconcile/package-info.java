// SPDX-License-Identifier: Apache-2.0
/** Measures {@code bowline reconcile} on large tables. */
@NullMarked
package io.bowline.benchmarks.reconcile;

import org.jspecify.annotations.NullMarked;
