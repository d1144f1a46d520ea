-- Extends the tables of format 1 by what schema.sql has. All rows stay.
CREATE SEQUENCE ids;
CREATE DOMAIN row_id AS bigint DEFAULT nextval('ids');
DO $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY '{invitations, proposals, executions, sessions, auth_states, rate_budgets, sse_nonces,
        credentials, projects, resources, artifacts, catalog_sources, endpoint_observations, nodes, audit_records,
        authz_outbox, deliveries, durables, sse_events}'::text[]
    LOOP
        EXECUTE format('LOCK TABLE %I', name);
        PERFORM setval('ids', greatest(nextval('ids'), nextval(pg_get_serial_sequence(name, 'id'))));
        EXECUTE format('ALTER TABLE %I ALTER id DROP IDENTITY, ALTER id SET DEFAULT nextval(''ids'')', name);
    END LOOP;
END $$;
CREATE TABLE cluster_packages (id row_id PRIMARY KEY, wanted text DEFAULT 'v2', installed text DEFAULT 'v1',
    wanted_at timestamptz);
CREATE TABLE capacity_samples (id row_id PRIMARY KEY, used_percent int, sampled_at timestamptz);
ALTER TABLE nodes ADD timeout interval DEFAULT '1 minute';
ALTER TABLE capacity_crossings ADD sample_id bigint UNIQUE, ALTER used_percent DROP NOT NULL;

-- Each pass locks this table last. Another order could deadlock with a running replica.
ALTER TABLE passes ADD loop text, ADD ids bigint[] NOT NULL DEFAULT '{}', ALTER pass DROP NOT NULL;
UPDATE passes SET loop = pass;
CREATE VIEW processed AS SELECT loop, id, replica, origin, fence, ended_at FROM passes, unnest(ids) AS id
    UNION ALL SELECT loop, id, replica, origin, fence, handled_at FROM handled;
