// SPDX-License-Identifier: Apache-2.0
/** What Bowline needs to know of any JDBC connection, its address and the libraries around it. */
@NullMarked
package io.bowline.jdbc.engine.sql.driver;

import org.jspecify.annotations.NullMarked;
