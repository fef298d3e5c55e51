// SPDX-License-Identifier: Apache-2.0
/** The records that a group with an inbox keeps of its dead letters and shed messages. */
@NullMarked
package io.bowline.jdbc.engine.letters;

import org.jspecify.annotations.NullMarked;
