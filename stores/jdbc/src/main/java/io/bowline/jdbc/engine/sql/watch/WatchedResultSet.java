// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.watch;

import java.io.InputStream;
import java.io.Reader;
import java.math.BigDecimal;
import java.net.URL;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Date;
import java.sql.NClob;
import java.sql.Ref;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.RowId;
import java.sql.SQLException;
import java.sql.SQLType;
import java.sql.SQLWarning;
import java.sql.SQLXML;
import java.sql.Statement;
import java.sql.Time;
import java.sql.Timestamp;
import java.util.Calendar;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Rows of a {@link ConnectionWatch}. Reading a column of the current row sends no held write. */
@SuppressWarnings("deprecation")
final class WatchedResultSet implements ResultSet {
  private final ConnectionWatch watch;
  private final ResultSet target;

  /** Null for metadata that the driver has not read by a statement. */
  private final @Nullable WatchedStatement<?> statement;

  WatchedResultSet(
      ConnectionWatch watch, ResultSet target, @Nullable WatchedStatement<?> statement) {
    this.watch = watch;
    this.target = target;
    this.statement = statement;
  }

  private ResultSet use() throws SQLException {
    if (statement == null) {
      watch.beforeUse();
    } else {
      statement.use();
    }
    return target;
  }

  @Override
  public String toString() {
    return target.toString();
  }

  @Override
  public boolean absolute(int row) throws SQLException {
    try {
      return use().absolute(row);
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void afterLast() throws SQLException {
    try {
      use().afterLast();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void beforeFirst() throws SQLException {
    try {
      use().beforeFirst();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void cancelRowUpdates() throws SQLException {
    use().cancelRowUpdates();
  }

  @Override
  public void clearWarnings() throws SQLException {
    target.clearWarnings();
  }

  @Override
  public void close() throws SQLException {
    try {
      target.close();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void deleteRow() throws SQLException {
    try {
      use().deleteRow();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public int findColumn(String columnLabel) throws SQLException {
    return target.findColumn(columnLabel);
  }

  @Override
  public boolean first() throws SQLException {
    try {
      return use().first();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public Array getArray(int columnIndex) throws SQLException {
    return watch.inspectValue(target.getArray(columnIndex));
  }

  @Override
  public Array getArray(String columnLabel) throws SQLException {
    return watch.inspectValue(target.getArray(columnLabel));
  }

  @Override
  public InputStream getAsciiStream(int columnIndex) throws SQLException {
    return target.getAsciiStream(columnIndex);
  }

  @Override
  public InputStream getAsciiStream(String columnLabel) throws SQLException {
    return target.getAsciiStream(columnLabel);
  }

  @Override
  public BigDecimal getBigDecimal(int columnIndex, int scale) throws SQLException {
    return target.getBigDecimal(columnIndex, scale);
  }

  @Override
  public BigDecimal getBigDecimal(String columnLabel, int scale) throws SQLException {
    return target.getBigDecimal(columnLabel, scale);
  }

  @Override
  public BigDecimal getBigDecimal(int columnIndex) throws SQLException {
    return target.getBigDecimal(columnIndex);
  }

  @Override
  public BigDecimal getBigDecimal(String columnLabel) throws SQLException {
    return target.getBigDecimal(columnLabel);
  }

  @Override
  public InputStream getBinaryStream(int columnIndex) throws SQLException {
    return target.getBinaryStream(columnIndex);
  }

  @Override
  public InputStream getBinaryStream(String columnLabel) throws SQLException {
    return target.getBinaryStream(columnLabel);
  }

  @Override
  public Blob getBlob(int columnIndex) throws SQLException {
    return target.getBlob(columnIndex);
  }

  @Override
  public Blob getBlob(String columnLabel) throws SQLException {
    return target.getBlob(columnLabel);
  }

  @Override
  public boolean getBoolean(int columnIndex) throws SQLException {
    return target.getBoolean(columnIndex);
  }

  @Override
  public boolean getBoolean(String columnLabel) throws SQLException {
    return target.getBoolean(columnLabel);
  }

  @Override
  public byte getByte(int columnIndex) throws SQLException {
    return target.getByte(columnIndex);
  }

  @Override
  public byte getByte(String columnLabel) throws SQLException {
    return target.getByte(columnLabel);
  }

  @Override
  public byte[] getBytes(int columnIndex) throws SQLException {
    return target.getBytes(columnIndex);
  }

  @Override
  public byte[] getBytes(String columnLabel) throws SQLException {
    return target.getBytes(columnLabel);
  }

  @Override
  public Reader getCharacterStream(int columnIndex) throws SQLException {
    return target.getCharacterStream(columnIndex);
  }

  @Override
  public Reader getCharacterStream(String columnLabel) throws SQLException {
    return target.getCharacterStream(columnLabel);
  }

  @Override
  public Clob getClob(int columnIndex) throws SQLException {
    return target.getClob(columnIndex);
  }

  @Override
  public Clob getClob(String columnLabel) throws SQLException {
    return target.getClob(columnLabel);
  }

  @Override
  public int getConcurrency() throws SQLException {
    return target.getConcurrency();
  }

  @Override
  public String getCursorName() throws SQLException {
    return target.getCursorName();
  }

  @Override
  public Date getDate(int columnIndex) throws SQLException {
    return target.getDate(columnIndex);
  }

  @Override
  public Date getDate(String columnLabel) throws SQLException {
    return target.getDate(columnLabel);
  }

  @Override
  public Date getDate(int columnIndex, Calendar cal) throws SQLException {
    return target.getDate(columnIndex, cal);
  }

  @Override
  public Date getDate(String columnLabel, Calendar cal) throws SQLException {
    return target.getDate(columnLabel, cal);
  }

  @Override
  public double getDouble(int columnIndex) throws SQLException {
    return target.getDouble(columnIndex);
  }

  @Override
  public double getDouble(String columnLabel) throws SQLException {
    return target.getDouble(columnLabel);
  }

  @Override
  public int getFetchDirection() throws SQLException {
    return target.getFetchDirection();
  }

  @Override
  public int getFetchSize() throws SQLException {
    return target.getFetchSize();
  }

  @Override
  public float getFloat(int columnIndex) throws SQLException {
    return target.getFloat(columnIndex);
  }

  @Override
  public float getFloat(String columnLabel) throws SQLException {
    return target.getFloat(columnLabel);
  }

  @Override
  public int getHoldability() throws SQLException {
    return target.getHoldability();
  }

  @Override
  public int getInt(int columnIndex) throws SQLException {
    return target.getInt(columnIndex);
  }

  @Override
  public int getInt(String columnLabel) throws SQLException {
    return target.getInt(columnLabel);
  }

  @Override
  public long getLong(int columnIndex) throws SQLException {
    return target.getLong(columnIndex);
  }

  @Override
  public long getLong(String columnLabel) throws SQLException {
    return target.getLong(columnLabel);
  }

  @Override
  public ResultSetMetaData getMetaData() throws SQLException {
    return target.getMetaData();
  }

  @Override
  public Reader getNCharacterStream(int columnIndex) throws SQLException {
    return target.getNCharacterStream(columnIndex);
  }

  @Override
  public Reader getNCharacterStream(String columnLabel) throws SQLException {
    return target.getNCharacterStream(columnLabel);
  }

  @Override
  public NClob getNClob(int columnIndex) throws SQLException {
    return target.getNClob(columnIndex);
  }

  @Override
  public NClob getNClob(String columnLabel) throws SQLException {
    return target.getNClob(columnLabel);
  }

  @Override
  public String getNString(int columnIndex) throws SQLException {
    return target.getNString(columnIndex);
  }

  @Override
  public String getNString(String columnLabel) throws SQLException {
    return target.getNString(columnLabel);
  }

  @Override
  public Object getObject(int columnIndex) throws SQLException {
    return watch.inspectValue(target.getObject(columnIndex));
  }

  @Override
  public Object getObject(String columnLabel) throws SQLException {
    return watch.inspectValue(target.getObject(columnLabel));
  }

  @Override
  public Object getObject(int columnIndex, Map<String, Class<?>> map) throws SQLException {
    return watch.inspectValue(target.getObject(columnIndex, map));
  }

  @Override
  public Object getObject(String columnLabel, Map<String, Class<?>> map) throws SQLException {
    return watch.inspectValue(target.getObject(columnLabel, map));
  }

  @Override
  public <T> T getObject(int columnIndex, Class<T> type) throws SQLException {
    return watch.inspectValue(target.getObject(columnIndex, type));
  }

  @Override
  public <T> T getObject(String columnLabel, Class<T> type) throws SQLException {
    return watch.inspectValue(target.getObject(columnLabel, type));
  }

  @Override
  public Ref getRef(int columnIndex) throws SQLException {
    return target.getRef(columnIndex);
  }

  @Override
  public Ref getRef(String columnLabel) throws SQLException {
    return target.getRef(columnLabel);
  }

  @Override
  public int getRow() throws SQLException {
    return target.getRow();
  }

  @Override
  public RowId getRowId(int columnIndex) throws SQLException {
    return target.getRowId(columnIndex);
  }

  @Override
  public RowId getRowId(String columnLabel) throws SQLException {
    return target.getRowId(columnLabel);
  }

  @Override
  public SQLXML getSQLXML(int columnIndex) throws SQLException {
    return target.getSQLXML(columnIndex);
  }

  @Override
  public SQLXML getSQLXML(String columnLabel) throws SQLException {
    return target.getSQLXML(columnLabel);
  }

  @Override
  public short getShort(int columnIndex) throws SQLException {
    return target.getShort(columnIndex);
  }

  @Override
  public short getShort(String columnLabel) throws SQLException {
    return target.getShort(columnLabel);
  }

  @Override
  public @Nullable Statement getStatement() throws SQLException {
    return statement;
  }

  @Override
  public String getString(int columnIndex) throws SQLException {
    return target.getString(columnIndex);
  }

  @Override
  public String getString(String columnLabel) throws SQLException {
    return target.getString(columnLabel);
  }

  @Override
  public Time getTime(int columnIndex) throws SQLException {
    return target.getTime(columnIndex);
  }

  @Override
  public Time getTime(String columnLabel) throws SQLException {
    return target.getTime(columnLabel);
  }

  @Override
  public Time getTime(int columnIndex, Calendar cal) throws SQLException {
    return target.getTime(columnIndex, cal);
  }

  @Override
  public Time getTime(String columnLabel, Calendar cal) throws SQLException {
    return target.getTime(columnLabel, cal);
  }

  @Override
  public Timestamp getTimestamp(int columnIndex) throws SQLException {
    return target.getTimestamp(columnIndex);
  }

  @Override
  public Timestamp getTimestamp(String columnLabel) throws SQLException {
    return target.getTimestamp(columnLabel);
  }

  @Override
  public Timestamp getTimestamp(int columnIndex, Calendar cal) throws SQLException {
    return target.getTimestamp(columnIndex, cal);
  }

  @Override
  public Timestamp getTimestamp(String columnLabel, Calendar cal) throws SQLException {
    return target.getTimestamp(columnLabel, cal);
  }

  @Override
  public int getType() throws SQLException {
    return target.getType();
  }

  @Override
  public URL getURL(int columnIndex) throws SQLException {
    return target.getURL(columnIndex);
  }

  @Override
  public URL getURL(String columnLabel) throws SQLException {
    return target.getURL(columnLabel);
  }

  @Override
  public InputStream getUnicodeStream(int columnIndex) throws SQLException {
    return target.getUnicodeStream(columnIndex);
  }

  @Override
  public InputStream getUnicodeStream(String columnLabel) throws SQLException {
    return target.getUnicodeStream(columnLabel);
  }

  @Override
  public SQLWarning getWarnings() throws SQLException {
    return target.getWarnings();
  }

  @Override
  public void insertRow() throws SQLException {
    try {
      use().insertRow();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public boolean isAfterLast() throws SQLException {
    return use().isAfterLast();
  }

  @Override
  public boolean isBeforeFirst() throws SQLException {
    return use().isBeforeFirst();
  }

  @Override
  public boolean isClosed() throws SQLException {
    return target.isClosed();
  }

  @Override
  public boolean isFirst() throws SQLException {
    return use().isFirst();
  }

  @Override
  public boolean isLast() throws SQLException {
    try {
      return use().isLast();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public boolean isWrapperFor(java.lang.Class<?> iface) throws SQLException {
    return target.isWrapperFor(iface);
  }

  @Override
  public boolean last() throws SQLException {
    try {
      return use().last();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void moveToCurrentRow() throws SQLException {
    use().moveToCurrentRow();
  }

  @Override
  public void moveToInsertRow() throws SQLException {
    use().moveToInsertRow();
  }

  @Override
  public boolean next() throws SQLException {
    try {
      return use().next();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public boolean previous() throws SQLException {
    try {
      return use().previous();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void refreshRow() throws SQLException {
    try {
      use().refreshRow();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public boolean relative(int rows) throws SQLException {
    try {
      return use().relative(rows);
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public boolean rowDeleted() throws SQLException {
    return use().rowDeleted();
  }

  @Override
  public boolean rowInserted() throws SQLException {
    return use().rowInserted();
  }

  @Override
  public boolean rowUpdated() throws SQLException {
    return use().rowUpdated();
  }

  @Override
  public void setFetchDirection(int direction) throws SQLException {
    use().setFetchDirection(direction);
  }

  @Override
  public void setFetchSize(int rows) throws SQLException {
    use().setFetchSize(rows);
  }

  @Override
  public <T> T unwrap(java.lang.Class<T> iface) throws SQLException {
    watch.recordEscape();
    return target.unwrap(iface);
  }

  @Override
  public void updateArray(int columnIndex, Array x) throws SQLException {
    use().updateArray(columnIndex, x);
  }

  @Override
  public void updateArray(String columnLabel, Array x) throws SQLException {
    use().updateArray(columnLabel, x);
  }

  @Override
  public void updateAsciiStream(int columnIndex, InputStream x, int length) throws SQLException {
    use().updateAsciiStream(columnIndex, x, length);
  }

  @Override
  public void updateAsciiStream(String columnLabel, InputStream x, int length) throws SQLException {
    use().updateAsciiStream(columnLabel, x, length);
  }

  @Override
  public void updateAsciiStream(int columnIndex, InputStream x, long length) throws SQLException {
    use().updateAsciiStream(columnIndex, x, length);
  }

  @Override
  public void updateAsciiStream(String columnLabel, InputStream x, long length)
      throws SQLException {
    use().updateAsciiStream(columnLabel, x, length);
  }

  @Override
  public void updateAsciiStream(int columnIndex, InputStream x) throws SQLException {
    use().updateAsciiStream(columnIndex, x);
  }

  @Override
  public void updateAsciiStream(String columnLabel, InputStream x) throws SQLException {
    use().updateAsciiStream(columnLabel, x);
  }

  @Override
  public void updateBigDecimal(int columnIndex, BigDecimal x) throws SQLException {
    use().updateBigDecimal(columnIndex, x);
  }

  @Override
  public void updateBigDecimal(String columnLabel, BigDecimal x) throws SQLException {
    use().updateBigDecimal(columnLabel, x);
  }

  @Override
  public void updateBinaryStream(int columnIndex, InputStream x, int length) throws SQLException {
    use().updateBinaryStream(columnIndex, x, length);
  }

  @Override
  public void updateBinaryStream(String columnLabel, InputStream x, int length)
      throws SQLException {
    use().updateBinaryStream(columnLabel, x, length);
  }

  @Override
  public void updateBinaryStream(int columnIndex, InputStream x, long length) throws SQLException {
    use().updateBinaryStream(columnIndex, x, length);
  }

  @Override
  public void updateBinaryStream(String columnLabel, InputStream x, long length)
      throws SQLException {
    use().updateBinaryStream(columnLabel, x, length);
  }

  @Override
  public void updateBinaryStream(int columnIndex, InputStream x) throws SQLException {
    use().updateBinaryStream(columnIndex, x);
  }

  @Override
  public void updateBinaryStream(String columnLabel, InputStream x) throws SQLException {
    use().updateBinaryStream(columnLabel, x);
  }

  @Override
  public void updateBlob(int columnIndex, Blob x) throws SQLException {
    use().updateBlob(columnIndex, x);
  }

  @Override
  public void updateBlob(String columnLabel, Blob x) throws SQLException {
    use().updateBlob(columnLabel, x);
  }

  @Override
  public void updateBlob(int columnIndex, InputStream inputStream, long length)
      throws SQLException {
    use().updateBlob(columnIndex, inputStream, length);
  }

  @Override
  public void updateBlob(String columnLabel, InputStream inputStream, long length)
      throws SQLException {
    use().updateBlob(columnLabel, inputStream, length);
  }

  @Override
  public void updateBlob(int columnIndex, InputStream inputStream) throws SQLException {
    use().updateBlob(columnIndex, inputStream);
  }

  @Override
  public void updateBlob(String columnLabel, InputStream inputStream) throws SQLException {
    use().updateBlob(columnLabel, inputStream);
  }

  @Override
  public void updateBoolean(int columnIndex, boolean x) throws SQLException {
    use().updateBoolean(columnIndex, x);
  }

  @Override
  public void updateBoolean(String columnLabel, boolean x) throws SQLException {
    use().updateBoolean(columnLabel, x);
  }

  @Override
  public void updateByte(int columnIndex, byte x) throws SQLException {
    use().updateByte(columnIndex, x);
  }

  @Override
  public void updateByte(String columnLabel, byte x) throws SQLException {
    use().updateByte(columnLabel, x);
  }

  @Override
  public void updateBytes(int columnIndex, byte[] x) throws SQLException {
    use().updateBytes(columnIndex, x);
  }

  @Override
  public void updateBytes(String columnLabel, byte[] x) throws SQLException {
    use().updateBytes(columnLabel, x);
  }

  @Override
  public void updateCharacterStream(int columnIndex, Reader x, int length) throws SQLException {
    use().updateCharacterStream(columnIndex, x, length);
  }

  @Override
  public void updateCharacterStream(String columnLabel, Reader reader, int length)
      throws SQLException {
    use().updateCharacterStream(columnLabel, reader, length);
  }

  @Override
  public void updateCharacterStream(int columnIndex, Reader x, long length) throws SQLException {
    use().updateCharacterStream(columnIndex, x, length);
  }

  @Override
  public void updateCharacterStream(String columnLabel, Reader reader, long length)
      throws SQLException {
    use().updateCharacterStream(columnLabel, reader, length);
  }

  @Override
  public void updateCharacterStream(int columnIndex, Reader x) throws SQLException {
    use().updateCharacterStream(columnIndex, x);
  }

  @Override
  public void updateCharacterStream(String columnLabel, Reader reader) throws SQLException {
    use().updateCharacterStream(columnLabel, reader);
  }

  @Override
  public void updateClob(int columnIndex, Clob x) throws SQLException {
    use().updateClob(columnIndex, x);
  }

  @Override
  public void updateClob(String columnLabel, Clob x) throws SQLException {
    use().updateClob(columnLabel, x);
  }

  @Override
  public void updateClob(int columnIndex, Reader reader, long length) throws SQLException {
    use().updateClob(columnIndex, reader, length);
  }

  @Override
  public void updateClob(String columnLabel, Reader reader, long length) throws SQLException {
    use().updateClob(columnLabel, reader, length);
  }

  @Override
  public void updateClob(int columnIndex, Reader reader) throws SQLException {
    use().updateClob(columnIndex, reader);
  }

  @Override
  public void updateClob(String columnLabel, Reader reader) throws SQLException {
    use().updateClob(columnLabel, reader);
  }

  @Override
  public void updateDate(int columnIndex, Date x) throws SQLException {
    use().updateDate(columnIndex, x);
  }

  @Override
  public void updateDate(String columnLabel, Date x) throws SQLException {
    use().updateDate(columnLabel, x);
  }

  @Override
  public void updateDouble(int columnIndex, double x) throws SQLException {
    use().updateDouble(columnIndex, x);
  }

  @Override
  public void updateDouble(String columnLabel, double x) throws SQLException {
    use().updateDouble(columnLabel, x);
  }

  @Override
  public void updateFloat(int columnIndex, float x) throws SQLException {
    use().updateFloat(columnIndex, x);
  }

  @Override
  public void updateFloat(String columnLabel, float x) throws SQLException {
    use().updateFloat(columnLabel, x);
  }

  @Override
  public void updateInt(int columnIndex, int x) throws SQLException {
    use().updateInt(columnIndex, x);
  }

  @Override
  public void updateInt(String columnLabel, int x) throws SQLException {
    use().updateInt(columnLabel, x);
  }

  @Override
  public void updateLong(int columnIndex, long x) throws SQLException {
    use().updateLong(columnIndex, x);
  }

  @Override
  public void updateLong(String columnLabel, long x) throws SQLException {
    use().updateLong(columnLabel, x);
  }

  @Override
  public void updateNCharacterStream(int columnIndex, Reader x, long length) throws SQLException {
    use().updateNCharacterStream(columnIndex, x, length);
  }

  @Override
  public void updateNCharacterStream(String columnLabel, Reader reader, long length)
      throws SQLException {
    use().updateNCharacterStream(columnLabel, reader, length);
  }

  @Override
  public void updateNCharacterStream(int columnIndex, Reader x) throws SQLException {
    use().updateNCharacterStream(columnIndex, x);
  }

  @Override
  public void updateNCharacterStream(String columnLabel, Reader reader) throws SQLException {
    use().updateNCharacterStream(columnLabel, reader);
  }

  @Override
  public void updateNClob(int columnIndex, NClob nClob) throws SQLException {
    use().updateNClob(columnIndex, nClob);
  }

  @Override
  public void updateNClob(String columnLabel, NClob nClob) throws SQLException {
    use().updateNClob(columnLabel, nClob);
  }

  @Override
  public void updateNClob(int columnIndex, Reader reader, long length) throws SQLException {
    use().updateNClob(columnIndex, reader, length);
  }

  @Override
  public void updateNClob(String columnLabel, Reader reader, long length) throws SQLException {
    use().updateNClob(columnLabel, reader, length);
  }

  @Override
  public void updateNClob(int columnIndex, Reader reader) throws SQLException {
    use().updateNClob(columnIndex, reader);
  }

  @Override
  public void updateNClob(String columnLabel, Reader reader) throws SQLException {
    use().updateNClob(columnLabel, reader);
  }

  @Override
  public void updateNString(int columnIndex, String nString) throws SQLException {
    use().updateNString(columnIndex, nString);
  }

  @Override
  public void updateNString(String columnLabel, String nString) throws SQLException {
    use().updateNString(columnLabel, nString);
  }

  @Override
  public void updateNull(int columnIndex) throws SQLException {
    use().updateNull(columnIndex);
  }

  @Override
  public void updateNull(String columnLabel) throws SQLException {
    use().updateNull(columnLabel);
  }

  @Override
  public void updateObject(int columnIndex, Object x, int scaleOrLength) throws SQLException {
    use().updateObject(columnIndex, x, scaleOrLength);
  }

  @Override
  public void updateObject(int columnIndex, Object x) throws SQLException {
    use().updateObject(columnIndex, x);
  }

  @Override
  public void updateObject(String columnLabel, Object x, int scaleOrLength) throws SQLException {
    use().updateObject(columnLabel, x, scaleOrLength);
  }

  @Override
  public void updateObject(String columnLabel, Object x) throws SQLException {
    use().updateObject(columnLabel, x);
  }

  @Override
  public void updateObject(int columnIndex, Object x, SQLType targetSqlType, int scaleOrLength)
      throws SQLException {
    use().updateObject(columnIndex, x, targetSqlType, scaleOrLength);
  }

  @Override
  public void updateObject(String columnLabel, Object x, SQLType targetSqlType, int scaleOrLength)
      throws SQLException {
    use().updateObject(columnLabel, x, targetSqlType, scaleOrLength);
  }

  @Override
  public void updateObject(int columnIndex, Object x, SQLType targetSqlType) throws SQLException {
    use().updateObject(columnIndex, x, targetSqlType);
  }

  @Override
  public void updateObject(String columnLabel, Object x, SQLType targetSqlType)
      throws SQLException {
    use().updateObject(columnLabel, x, targetSqlType);
  }

  @Override
  public void updateRef(int columnIndex, Ref x) throws SQLException {
    use().updateRef(columnIndex, x);
  }

  @Override
  public void updateRef(String columnLabel, Ref x) throws SQLException {
    use().updateRef(columnLabel, x);
  }

  @Override
  public void updateRow() throws SQLException {
    try {
      use().updateRow();
    } catch (SQLException failure) {
      throw watch.recordFailure(failure);
    }
  }

  @Override
  public void updateRowId(int columnIndex, RowId x) throws SQLException {
    use().updateRowId(columnIndex, x);
  }

  @Override
  public void updateRowId(String columnLabel, RowId x) throws SQLException {
    use().updateRowId(columnLabel, x);
  }

  @Override
  public void updateSQLXML(int columnIndex, SQLXML xmlObject) throws SQLException {
    use().updateSQLXML(columnIndex, xmlObject);
  }

  @Override
  public void updateSQLXML(String columnLabel, SQLXML xmlObject) throws SQLException {
    use().updateSQLXML(columnLabel, xmlObject);
  }

  @Override
  public void updateShort(int columnIndex, short x) throws SQLException {
    use().updateShort(columnIndex, x);
  }

  @Override
  public void updateShort(String columnLabel, short x) throws SQLException {
    use().updateShort(columnLabel, x);
  }

  @Override
  public void updateString(int columnIndex, String x) throws SQLException {
    use().updateString(columnIndex, x);
  }

  @Override
  public void updateString(String columnLabel, String x) throws SQLException {
    use().updateString(columnLabel, x);
  }

  @Override
  public void updateTime(int columnIndex, Time x) throws SQLException {
    use().updateTime(columnIndex, x);
  }

  @Override
  public void updateTime(String columnLabel, Time x) throws SQLException {
    use().updateTime(columnLabel, x);
  }

  @Override
  public void updateTimestamp(int columnIndex, Timestamp x) throws SQLException {
    use().updateTimestamp(columnIndex, x);
  }

  @Override
  public void updateTimestamp(String columnLabel, Timestamp x) throws SQLException {
    use().updateTimestamp(columnLabel, x);
  }

  @Override
  public boolean wasNull() throws SQLException {
    return target.wasNull();
  }
}
