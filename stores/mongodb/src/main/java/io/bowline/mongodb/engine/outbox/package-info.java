// SPDX-License-Identifier: Apache-2.0
/** The documents of an outbox. */
@NullMarked
package io.bowline.mongodb.engine.outbox;

import org.jspecify.annotations.NullMarked;
