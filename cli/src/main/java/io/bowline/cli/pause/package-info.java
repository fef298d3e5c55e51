// SPDX-License-Identifier: Apache-2.0
/** The commands that pause and resume a whole group. */
@NullMarked
package io.bowline.cli.pause;

import org.jspecify.annotations.NullMarked;
