-- Reverses index-inbox-by-time-postgresql.sql: gives the inbox its primary key again.
-- Run it with psql, outside a transaction, before you go back to a version before Bowline 1.3.
-- It may be run again.
create unique index concurrently if not exists bowline_inbox_pkey on bowline_inbox (message_key);

do $$
begin
  set local lock_timeout = 2000;
  lock table bowline_inbox;
  if not exists (select from pg_index where indrelid = 'bowline_inbox'::regclass
      and indexrelid = to_regclass('bowline_inbox_pkey') and indisunique and indisvalid) then
    raise 'Index bowline_inbox_pkey is not complete, so the index by time stays. Run "drop index concurrently if exists bowline_inbox_pkey", and then this script again';
  end if;
  if not exists (select from pg_constraint where conrelid = 'bowline_inbox'::regclass and contype = 'p') then
    alter table bowline_inbox add primary key using index bowline_inbox_pkey, replica identity default;
  end if;
  -- The name alone could find the index of an inbox in another schema on the search path.
  if exists (select from pg_index where indrelid = 'bowline_inbox'::regclass
      and indexrelid = to_regclass('bowline_inbox_by_time')) then
    drop index bowline_inbox_by_time;
  end if;
end $$;
