// SPDX-License-Identifier: Apache-2.0
/** A lane of a relay, which passes its rows from reading to sending and deleting. */
@NullMarked
package io.bowline.outbox.engine.lane;

import org.jspecify.annotations.NullMarked;
