// SPDX-License-Identifier: Apache-2.0
/** The brokers and databases that the benchmarks share, with plain clients to prepare them. */
@NullMarked
package io.bowline.benchmarks.servers;

import org.jspecify.annotations.NullMarked;
