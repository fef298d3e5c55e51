// SPDX-License-Identifier: Apache-2.0
/** Membership of a group, and the watch over messages that the broker moves or drops. */
@NullMarked
package io.bowline.rocketmq.engine.group;

import org.jspecify.annotations.NullMarked;
