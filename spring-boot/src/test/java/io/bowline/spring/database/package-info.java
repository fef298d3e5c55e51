// SPDX-License-Identifier: Apache-2.0
/** Tests of the starter on a service's data source and transaction manager. */
@NullMarked
package io.bowline.spring.database;

import org.jspecify.annotations.NullMarked;
