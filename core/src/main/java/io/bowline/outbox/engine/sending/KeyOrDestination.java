// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

/** Rows that wait together: those of one key, or those for one part of the broker. */
public sealed interface KeyOrDestination permits RowOrderingKey, RelayDestination {}
