// SPDX-License-Identifier: Apache-2.0
/** The transactions of an inbox. */
@NullMarked
package io.bowline.mongodb.engine.inbox;

import org.jspecify.annotations.NullMarked;
