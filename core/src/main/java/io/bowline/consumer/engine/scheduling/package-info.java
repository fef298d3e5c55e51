// SPDX-License-Identifier: Apache-2.0
/**
 * Stage 2: holds messages by lane and key, and decides which one gets a handler's thread next. Not
 * an API.
 */
@NullMarked
package io.bowline.consumer.engine.scheduling;

import org.jspecify.annotations.NullMarked;
