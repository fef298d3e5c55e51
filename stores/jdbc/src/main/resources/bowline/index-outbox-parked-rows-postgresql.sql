-- Optional: finds the rows of one parked key among those of many thousands.
-- It has no entries for other rows, so appends cost no more. Run it outside a transaction.
create index concurrently if not exists bowline_outbox_parked_rows on bowline_outbox (outbox, lane, line_key, id) where lane < 0;
