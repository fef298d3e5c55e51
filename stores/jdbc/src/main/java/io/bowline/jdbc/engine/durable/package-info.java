// SPDX-License-Identifier: Apache-2.0
/** The file, the writer and the relay of a durable producer. */
@NullMarked
package io.bowline.jdbc.engine.durable;

import org.jspecify.annotations.NullMarked;
