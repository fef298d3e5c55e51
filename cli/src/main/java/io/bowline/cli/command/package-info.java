// SPDX-License-Identifier: Apache-2.0
/** What the commands share. */
@NullMarked
package io.bowline.cli.command;

import org.jspecify.annotations.NullMarked;
