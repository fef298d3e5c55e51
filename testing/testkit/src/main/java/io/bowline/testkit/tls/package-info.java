// SPDX-License-Identifier: Apache-2.0
/** Certificates for tests. */
@NullMarked
package io.bowline.testkit.tls;

import org.jspecify.annotations.NullMarked;
