// SPDX-License-Identifier: Apache-2.0
/** The calculation and the text of backlog advice. */
@NullMarked
package io.bowline.backlog.engine;

import org.jspecify.annotations.NullMarked;
