// SPDX-License-Identifier: Apache-2.0
/** The command that finds out where a message is. */
@NullMarked
package io.bowline.cli.find;

import org.jspecify.annotations.NullMarked;
