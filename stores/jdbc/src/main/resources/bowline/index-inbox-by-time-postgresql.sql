-- Optional: replaces the inbox's primary key by a unique index that begins with the time in the
-- message's id, so that a full inbox writes far less WAL.
-- Run it with psql, outside a transaction, once all consumers have Bowline 1.3 or later.
-- It may be run again. index-inbox-by-key-postgresql.sql reverses it.
create unique index concurrently if not exists bowline_inbox_by_time
  on bowline_inbox ((left(split_part(message_id, '~', 1), 8) collate "C"), message_key);

do $$
declare
  primary_key name := (select conname from pg_constraint where conrelid = 'bowline_inbox'::regclass and contype = 'p');
begin
  set local lock_timeout = 2000;
  lock table bowline_inbox;
  if not exists (select from pg_index where indrelid = 'bowline_inbox'::regclass
      and indexrelid = to_regclass('bowline_inbox_by_time') and indisunique and indisvalid) then
    raise 'Index bowline_inbox_by_time is not complete, so the primary key stays. Run "drop index concurrently if exists bowline_inbox_by_time", and then this script again';
  end if;
  -- Without a replica identity, a table in a publication refuses the deletions of the purge.
  alter table bowline_inbox replica identity full;
  if primary_key is not null then
    execute format('alter table bowline_inbox drop constraint %I', primary_key);
  end if;
end $$;

analyze bowline_inbox;
