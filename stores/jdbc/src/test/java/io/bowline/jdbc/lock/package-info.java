// SPDX-License-Identifier: Apache-2.0
/** Tests of locks, fences and the leases of all stores. */
@NullMarked
package io.bowline.jdbc.lock;

import org.jspecify.annotations.NullMarked;
