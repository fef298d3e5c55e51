// SPDX-License-Identifier: Apache-2.0
/**
 * Stage 4: decides when a call of the handler may start, by pause, rate limit and circuit breaker.
 * Not an API.
 */
@NullMarked
package io.bowline.consumer.engine.admission;

import org.jspecify.annotations.NullMarked;
