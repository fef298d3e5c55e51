-- Optional: finds the rows of one parked key among those of many thousands.
create index if not exists bowline_outbox_parked_rows on bowline_outbox (outbox, lane, line_key, id);
