// SPDX-License-Identifier: Apache-2.0
/** Confirmed sends in the order of each key. */
@NullMarked
package io.bowline.rocketmq.engine.send;

import org.jspecify.annotations.NullMarked;
