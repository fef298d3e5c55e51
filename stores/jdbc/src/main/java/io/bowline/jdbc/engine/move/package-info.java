// SPDX-License-Identifier: Apache-2.0
/** The records of the broker that a group or an outbox uses. */
@NullMarked
package io.bowline.jdbc.engine.move;

import org.jspecify.annotations.NullMarked;
