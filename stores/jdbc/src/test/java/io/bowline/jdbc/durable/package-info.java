// SPDX-License-Identifier: Apache-2.0
/** Tests of the durable producer and its file. */
@NullMarked
package io.bowline.jdbc.durable;

import org.jspecify.annotations.NullMarked;
