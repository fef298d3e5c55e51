// SPDX-License-Identifier: Apache-2.0
/** Decides which lanes of an outbox a relay has. */
@NullMarked
package io.bowline.outbox.engine.leases;

import org.jspecify.annotations.NullMarked;
