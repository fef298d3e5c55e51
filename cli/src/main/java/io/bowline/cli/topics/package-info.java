// SPDX-License-Identifier: Apache-2.0
/** The commands that create, audit, grow, write and read topics. */
@NullMarked
package io.bowline.cli.topics;

import org.jspecify.annotations.NullMarked;
