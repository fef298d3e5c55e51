// SPDX-License-Identifier: Apache-2.0
/** Measures the search for a message by a piece of its body. */
@NullMarked
package io.bowline.benchmarks.search;

import org.jspecify.annotations.NullMarked;
