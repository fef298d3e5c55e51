// SPDX-License-Identifier: Apache-2.0
/** The commands for gaps. */
@NullMarked
package io.bowline.cli.gaps;

import org.jspecify.annotations.NullMarked;
