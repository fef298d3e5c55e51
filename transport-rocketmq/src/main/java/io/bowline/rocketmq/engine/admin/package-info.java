// SPDX-License-Identifier: Apache-2.0
/** Creating and inspecting topics and groups. */
@NullMarked
package io.bowline.rocketmq.engine.admin;

import org.jspecify.annotations.NullMarked;
