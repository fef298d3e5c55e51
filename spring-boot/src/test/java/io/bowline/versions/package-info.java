// SPDX-License-Identifier: Apache-2.0
/** Versions of one event, which share a type name and so must be outside every scanned package. */
@NullMarked
package io.bowline.versions;

import org.jspecify.annotations.NullMarked;
