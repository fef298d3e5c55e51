// SPDX-License-Identifier: Apache-2.0
/** Tests of the inbox and its transactions. */
@NullMarked
package io.bowline.jdbc.inbox;

import org.jspecify.annotations.NullMarked;
