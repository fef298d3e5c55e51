// SPDX-License-Identifier: Apache-2.0
/** The search that finds out where a message is, and its command. */
@NullMarked
package io.bowline.cli.find;

import org.jspecify.annotations.NullMarked;
