// SPDX-License-Identifier: Apache-2.0
/** What all outbox stores share, whatever their database. */
@NullMarked
package io.bowline.outbox.engine.store;

import org.jspecify.annotations.NullMarked;
