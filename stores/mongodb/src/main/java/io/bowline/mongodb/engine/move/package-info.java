// SPDX-License-Identifier: Apache-2.0
/** The records of the broker that a store belongs to. */
@NullMarked
package io.bowline.mongodb.engine.move;

import org.jspecify.annotations.NullMarked;
