// SPDX-License-Identifier: Apache-2.0
/** Conversion between Bowline's and RocketMQ's messages and names. */
@NullMarked
package io.bowline.rocketmq.engine.message;

import org.jspecify.annotations.NullMarked;
