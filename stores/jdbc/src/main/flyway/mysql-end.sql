
set session sql_notes = @bowline_notes;
