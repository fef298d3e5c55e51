// SPDX-License-Identifier: Apache-2.0
/** An application with wrong events, outside the packages that other tests scan. */
@NullMarked
package io.bowline.twins;

import org.jspecify.annotations.NullMarked;
