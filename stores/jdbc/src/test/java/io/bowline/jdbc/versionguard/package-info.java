// SPDX-License-Identifier: Apache-2.0
/** Tests of the version guard. */
@NullMarked
package io.bowline.jdbc.versionguard;

import org.jspecify.annotations.NullMarked;
