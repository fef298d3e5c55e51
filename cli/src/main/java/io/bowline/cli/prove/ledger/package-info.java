// SPDX-License-Identifier: Apache-2.0
/** The file in which the processes of a proof record intentions, outcomes and effects. */
@NullMarked
package io.bowline.cli.prove.ledger;

import org.jspecify.annotations.NullMarked;
