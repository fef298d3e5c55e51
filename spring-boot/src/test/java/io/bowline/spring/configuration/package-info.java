// SPDX-License-Identifier: Apache-2.0
/** Tests of the starter's properties, beans and optional dependencies. */
@NullMarked
package io.bowline.spring.configuration;

import org.jspecify.annotations.NullMarked;
