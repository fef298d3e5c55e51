// SPDX-License-Identifier: Apache-2.0
/** Confirmed sends in the order of each partition. */
@NullMarked
package io.bowline.kafka.engine.send;

import org.jspecify.annotations.NullMarked;
