// SPDX-License-Identifier: Apache-2.0
/**
 * Compares the ledger of a proof with what the broker and the database hold; it uses no code of the
 * SDK.
 */
@NullMarked
package io.bowline.cli.prove.check;

import org.jspecify.annotations.NullMarked;
