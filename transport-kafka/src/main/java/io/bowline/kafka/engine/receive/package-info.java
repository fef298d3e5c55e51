// SPDX-License-Identifier: Apache-2.0
/** A member of a consumer group, with its fetches, rebalances and commits. */
@NullMarked
package io.bowline.kafka.engine.receive;

import org.jspecify.annotations.NullMarked;
