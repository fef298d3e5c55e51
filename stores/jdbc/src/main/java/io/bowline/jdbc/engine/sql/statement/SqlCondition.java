// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import java.util.List;

/** A condition that needs no table around it, with the values of its parameters. */
public record SqlCondition(String sql, List<Object> values) {}
