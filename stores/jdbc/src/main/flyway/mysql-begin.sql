-- Adds what is missing of Bowline's tables, at each start. Flyway records no callback in the
-- application's history. It would log each note that a table exists as a warning.
set @bowline_notes = @@session.sql_notes, session sql_notes = 0;

