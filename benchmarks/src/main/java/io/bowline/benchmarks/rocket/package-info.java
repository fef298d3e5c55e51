// SPDX-License-Identifier: Apache-2.0
/** Uses RocketMQ without Bowline, for comparison. */
@NullMarked
package io.bowline.benchmarks.rocket;

import org.jspecify.annotations.NullMarked;
