// SPDX-License-Identifier: Apache-2.0
/** Stage 1: decides how many messages each lane may take, and receives them. Not an API. */
@NullMarked
package io.bowline.consumer.engine.arrival;

import org.jspecify.annotations.NullMarked;
