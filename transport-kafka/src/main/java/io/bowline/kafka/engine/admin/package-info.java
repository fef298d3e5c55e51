// SPDX-License-Identifier: Apache-2.0
/** Creating, growing and inspecting topics and groups. */
@NullMarked
package io.bowline.kafka.engine.admin;

import org.jspecify.annotations.NullMarked;
