// SPDX-License-Identifier: Apache-2.0
/** Tests of scheduled sends. */
@NullMarked
package io.bowline.jdbc.scheduled;

import org.jspecify.annotations.NullMarked;
