// SPDX-License-Identifier: Apache-2.0
/** The commands that show the sizes of the tables, and remove what is no longer used. */
@NullMarked
package io.bowline.cli.tables;

import org.jspecify.annotations.NullMarked;
