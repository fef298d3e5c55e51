// SPDX-License-Identifier: Apache-2.0
/** The commands for the retry store. */
@NullMarked
package io.bowline.cli.retries;

import org.jspecify.annotations.NullMarked;
