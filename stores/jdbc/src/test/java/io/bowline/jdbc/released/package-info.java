// SPDX-License-Identifier: Apache-2.0
/** Tests that read what released versions have stored. */
@NullMarked
package io.bowline.jdbc.released;

import org.jspecify.annotations.NullMarked;
