// SPDX-License-Identifier: Apache-2.0
/** Tests of the starter with Flyway, outside the packages that the reference service scans. */
@NullMarked
package io.bowline.examples.flyway;

import org.jspecify.annotations.NullMarked;
