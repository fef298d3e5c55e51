// SPDX-License-Identifier: Apache-2.0
/**
 * The messages in memory, by lane and key: which is next, and how many more may arrive. Not an API:
 * it may change in every version.
 */
@NullMarked
package io.bowline.consumer.engine.held;

import org.jspecify.annotations.NullMarked;
