// SPDX-License-Identifier: Apache-2.0
/** Clocks, threads and random numbers of the engines, which a simulation can replace. */
@NullMarked
package io.bowline.engine.machine;

import org.jspecify.annotations.NullMarked;
