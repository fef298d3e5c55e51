-- Adds what is missing of Bowline's tables, at each start. Flyway records no callback in the
-- application's history, and runs it outside its own lock. One statement is one transaction,
-- whatever Flyway's settings are.
do $bowline$ begin
perform pg_advisory_xact_lock(hashtext('bowline tables'));
set local client_min_messages = warning;

