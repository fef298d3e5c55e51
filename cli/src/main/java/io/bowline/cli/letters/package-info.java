// SPDX-License-Identifier: Apache-2.0
/** The commands for dead letters. */
@NullMarked
package io.bowline.cli.letters;

import org.jspecify.annotations.NullMarked;
