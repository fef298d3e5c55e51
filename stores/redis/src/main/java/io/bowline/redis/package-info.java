// SPDX-License-Identifier: Apache-2.0
/** Stores in Redis, by Lettuce. */
@NullMarked
package io.bowline.redis;

import org.jspecify.annotations.NullMarked;
