// SPDX-License-Identifier: Apache-2.0
/** What all outbox stores share, whatever their database, and how a relay sees them. */
@NullMarked
package io.bowline.outbox.engine.store;

import org.jspecify.annotations.NullMarked;
