// SPDX-License-Identifier: Apache-2.0
/** Tests of the testkit's servers in containers. */
@NullMarked
package io.bowline.containers;

import org.jspecify.annotations.NullMarked;
