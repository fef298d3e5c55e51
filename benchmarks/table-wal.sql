-- SPDX-License-Identifier: Apache-2.0
-- Prints the bytes of write-ahead log that PostgreSQL 15 or later writes for a message in the
-- inbox, the counters of keys and the sent messages. Each message has a new key.
-- Run it as a superuser on a server that nothing else uses: psql -q -f benchmarks/table-wal.sql
--
-- The cost depends on the ratio of a table's rows to those inserted between two checkpoints,
-- which is the same at any rate of messages. Here 200 messages stand for 5 minutes.
\set ON_ERROR_STOP on
create schema table_wal;
set search_path = table_wal;
set client_min_messages = warning;
\ir ../stores/jdbc/src/main/resources/bowline/inbox-postgresql.sql
\ir ../stores/jdbc/src/main/resources/bowline/outbox-postgresql.sql
alter table bowline_inbox set (autovacuum_enabled = off);
alter table bowline_key_sequence set (autovacuum_enabled = off);
alter table bowline_outbox_sent set (autovacuum_enabled = off);

create function key(n bigint) returns bytea return decode(md5(n::text), 'hex');

-- A UUIDv7, as Bowline generates it.
create function id(n bigint) returns text
  return (lpad(to_hex(1790000000000 + n * 1500), 12, '0') || '7' || lpad(to_hex(n), 19, '0'))::uuid::text;

create table work (name text, statement text, messages bigint default 0);
insert into work values
  ('inbox', $$insert into bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at) select key(n), (select key(0)), 'orders', 'billing', id(n), n$$),
  ('counters', $$insert into bowline_key_sequence select key(n), 'shop', 'orders', n, 1, now()$$),
  ('sent', $$insert into bowline_outbox_sent
     (outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at, sent_at)
     select 'shop', 1, key(n), 1, 'orders', n, id(n), repeat('x', 300)::bytea, n, n$$);

-- Adds the messages of some days, and then measures those of 5 minutes, each in a transaction.
create procedure measure(wanted text, days int, remark text) language plpgsql as $$
declare
  done bigint := (select messages from work where name = wanted);
  adding text := (select statement from work where name = wanted) || ' from generate_series($1, $2) n';
  aged bigint := done + days * 288 * 200;
  before pg_lsn;
begin
  execute adding using done + 1, aged;
  update work set messages = aged + 200 where name = wanted;
  commit;
  checkpoint;
  before := pg_current_wal_insert_lsn();
  for i in 1..200 loop
    execute adding || ' on conflict do nothing' using aged + i, aged + i;
    commit;
  end loop;
  raise info '%, %: % bytes', wanted, remark, round((pg_current_wal_insert_lsn() - before) / 200);
end
$$;

call measure('inbox', 0, 'empty');
call measure('inbox', 15, '15 days');
set wal_compression = zstd;
call measure('inbox', 0, '15 days, with zstd');
reset wal_compression;
\ir ../stores/jdbc/src/main/resources/bowline/index-inbox-by-time-postgresql.sql
call measure('inbox', 0, '15 days, with the index by time');
call measure('counters', 0, 'empty');
call measure('counters', 15, '15 days');
call measure('sent', 0, 'empty');
call measure('sent', 7, '7 days');

drop schema table_wal cascade;
