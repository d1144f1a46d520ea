-- The first format of the table. It must always open.
CREATE TABLE IF NOT EXISTS plexsphere_schedule (
	election     text NOT NULL, -- the key of its lock
	name         text NOT NULL,
	spec         text NOT NULL,
	zone         text NOT NULL,
	next_due     timestamptz NOT NULL CHECK (pg_catalog.isfinite(next_due)),
	last_due     timestamptz, -- of the last successful run
	last_success timestamptz, -- when that run began
	missed       bigint NOT NULL DEFAULT 0,
	PRIMARY KEY (election, name)
);
INSERT INTO plexsphere_schedule
VALUES ('1886156915/1', 'invoices', '0 3 * * *', 'UTC', '2026-01-02 03:00Z', '2026-01-01 03:00Z', '2026-01-01 03:00Z', 0);
