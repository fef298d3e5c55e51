-- SPDX-License-Identifier: Apache-2.0
-- Prints the bytes of write-ahead log that PostgreSQL 15 or later writes for a row of an inbox.
-- Run it as a superuser on a server that nothing else uses: psql -q -f benchmarks/inbox-wal.sql
--
-- The cost depends on the ratio of the table's rows to those inserted between two checkpoints,
-- which is the same at any rate of messages. So one table of 864,000 rows stands for all sizes.
\set ON_ERROR_STOP on
create schema inbox_wal;
set search_path = inbox_wal;
\ir ../stores/jdbc/src/main/resources/bowline/inbox-postgresql.sql
alter table bowline_inbox set (autovacuum_enabled = off);
create sequence number;

create function key(number bigint) returns bytea
  return substr(sha256(int8send(number)), 1, 16);

create procedure add(messages int) language sql as $$
  insert into bowline_inbox
  select key(nextval('number')), key(0), 'orders', 'billing', gen_random_uuid(), currval('number')
  from generate_series(1, messages)
  on conflict do nothing
$$;

-- Each message has a transaction of its own.
create procedure measure(remembers interval, checkpoints interval, compression text)
language plpgsql as $$
declare
  kept bigint := (select count(*) from bowline_inbox);
  messages int := 864000 * extract(epoch from checkpoints) / extract(epoch from remembers);
  before pg_lsn;
begin
  perform set_config('wal_compression', compression, false);
  checkpoint;
  before := pg_current_wal_insert_lsn();
  for i in 1..messages loop
    call add(1);
    commit;
  end loop;
  raise info '% rows, remembers %, checkpoint_timeout %, wal_compression %: % bytes', kept,
    remembers, checkpoints, compression, round((pg_current_wal_insert_lsn() - before) / messages);
end
$$;

call measure('15 days', '5 min', 'off');
call add(864000);
call measure('15 days', '5 min', 'off');
call measure('15 days', '5 min', 'lz4');
call measure('15 days', '5 min', 'zstd');
call measure('15 days', '1 hour', 'off');
call measure('15 days', '1 hour', 'zstd');
call measure('2 days', '5 min', 'off');
call measure('2 days', '1 hour', 'off');
call measure('2 days', '1 hour', 'zstd');

\echo With keys in the order of time:
truncate bowline_inbox;
create or replace function key(number bigint) returns bytea
  return int8send(number) || substr(sha256(int8send(number)), 1, 8);
call add(864000);
call measure('15 days', '5 min', 'off');

set client_min_messages = warning;
drop schema inbox_wal cascade;
