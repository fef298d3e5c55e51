// SPDX-License-Identifier: Apache-2.0
/** Records on which broker a group or an outbox uses a topic, and holds it back on any other. */
@NullMarked
package io.bowline.move.engine;

import org.jspecify.annotations.NullMarked;
