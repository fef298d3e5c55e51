// SPDX-License-Identifier: Apache-2.0
/** {@code bowline reconcile}, which says what has become of each message that an outbox kept. */
@NullMarked
package io.bowline.cli.reconcile;

import org.jspecify.annotations.NullMarked;
