// SPDX-License-Identifier: Apache-2.0
/** The commands for the outbox and its scheduled messages. */
@NullMarked
package io.bowline.cli.outbox;

import org.jspecify.annotations.NullMarked;
