// SPDX-License-Identifier: Apache-2.0
/** Tests of the stores for ids and for the numbers of keys. */
@NullMarked
package io.bowline.jdbc.id;

import org.jspecify.annotations.NullMarked;
