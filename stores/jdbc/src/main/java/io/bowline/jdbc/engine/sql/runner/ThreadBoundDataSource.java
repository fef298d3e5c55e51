// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.runner;

import javax.sql.DataSource;

/** A data source whose connections must be closed by the thread that has asked for them. */
public interface ThreadBoundDataSource extends DataSource {}
