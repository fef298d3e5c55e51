// SPDX-License-Identifier: Apache-2.0
/** Runs {@code bowline prove} on a local cluster, and breaks that cluster meanwhile. */
@NullMarked
package io.bowline.examples.faults;

import org.jspecify.annotations.NullMarked;
