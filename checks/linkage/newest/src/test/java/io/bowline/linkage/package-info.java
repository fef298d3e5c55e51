// SPDX-License-Identifier: Apache-2.0
/** The check that the built classes link with other versions of their libraries. */
@NullMarked
package io.bowline.linkage;

import org.jspecify.annotations.NullMarked;
