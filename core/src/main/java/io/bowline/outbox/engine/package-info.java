// SPDX-License-Identifier: Apache-2.0
/** The relay of an outbox: its leases, its lanes and the destinations of their messages. */
@NullMarked
package io.bowline.outbox.engine;

import org.jspecify.annotations.NullMarked;
