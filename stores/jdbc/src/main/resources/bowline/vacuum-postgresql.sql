-- Has the outbox and its scheduled messages vacuumed early, because each poll reads past the rows
-- that were deleted since. It may be run again: a table that has such a setting is left alone.
-- Its lock blocks no reader and no writer. An ordinary autovacuum gives way after a second, and
-- whatever else is in the way only causes a warning. The advisory lock is that of the grants in
-- afterMigrate.sql, which would fail if the table's entry in the catalog changed meanwhile.
do 'declare wanted record; begin for wanted in
  select name, options, to_regclass(quote_ident(current_schema()) || ''.'' || name) as id from (values
    (''bowline_outbox'', ''autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000''),
    (''bowline_outbox_scheduled'', ''autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, vacuum_index_cleanup = on'')
  ) as tables (name, options)
  loop begin if exists (select from pg_class where oid = wanted.id and relkind = ''r''
      and concat(reloptions) !~ ''vacuum_(scale_factor|threshold|index_cleanup)'') then
    set local lock_timeout = 2000; perform pg_advisory_xact_lock(hashtext(''afterMigrate'')); execute
      format(''alter table %s set (%s)'', wanted.id, wanted.options); end if; exception when others then
    raise warning ''Table % has no vacuum settings yet (%), so its polls can become slow. Run bowline/vacuum-postgresql.sql again, as its owner'',
      wanted.name, sqlerrm; end; end loop; end';
