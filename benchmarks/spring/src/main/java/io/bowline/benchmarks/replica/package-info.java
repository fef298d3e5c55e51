// SPDX-License-Identifier: Apache-2.0
/** One replica of the Spring Boot service whose delays the benchmark {@code pauses} measures. */
@NullMarked
package io.bowline.benchmarks.replica;

import org.jspecify.annotations.NullMarked;
