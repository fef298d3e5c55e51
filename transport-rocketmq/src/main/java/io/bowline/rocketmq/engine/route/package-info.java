// SPDX-License-Identifier: Apache-2.0
/** Which queue of which master holds a lane. */
@NullMarked
package io.bowline.rocketmq.engine.route;

import org.jspecify.annotations.NullMarked;
