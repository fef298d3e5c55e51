// SPDX-License-Identifier: Apache-2.0
/** The connections and JPA sessions of Spring's transactions. */
@NullMarked
package io.bowline.spring.engine.transaction.connection;

import org.jspecify.annotations.NullMarked;
