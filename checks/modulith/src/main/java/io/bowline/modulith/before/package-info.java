// SPDX-License-Identifier: Apache-2.0
/** The shop with Spring Modulith's externalized events. */
@NullMarked
package io.bowline.modulith.before;

import org.jspecify.annotations.NullMarked;
