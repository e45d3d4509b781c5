// The tables in PostgreSQL, and the rules as functions of the server: what child_rules.cpp says, for
// a batch. Text in a comment of the form /*2 … */ counts from format 2 on; see for_format().
#pragma once

namespace processhub::store {

/// Room in each page keeps a new version of a row beside the old one, where no index has to be told.
inline constexpr const char* kPostgresqlTables = R"sql(
CREATE TABLE processhub_about (name text PRIMARY KEY, value text NOT NULL);
CREATE TABLE processhub_changes (last bigint NOT NULL);
ALTER TABLE processhub_changes REPLICA IDENTITY FULL;
INSERT INTO processhub_changes VALUES (0);
CREATE TABLE processhub_children (
  uid text COLLATE "C" PRIMARY KEY, id text COLLATE "C" NOT NULL, spec bytea NOT NULL,
  epoch bigint NOT NULL, restarts bigint NOT NULL, node text COLLATE "C" NOT NULL, incarnation bigint NOT NULL,
  revision bigint NOT NULL, record bytea, saved bigint, changed bigint NOT NULL, erased boolean NOT NULL)
  WITH (fillfactor = 50);
ALTER TABLE processhub_children ALTER COLUMN record SET STORAGE EXTERNAL;
CREATE UNIQUE INDEX processhub_living ON processhub_children (id) WHERE NOT erased;
CREATE UNIQUE INDEX processhub_changed ON processhub_children (changed);
CREATE TABLE processhub_nodes (
  node text COLLATE "C", incarnation bigint, heard bigint NOT NULL, PRIMARY KEY (node, incarnation));
)sql";

/// Rows are locked in the order of their uids: batches that meet wait for each other, and never in a circle.
/// Changes are numbered under a lock, so that a higher number is never seen before a lower one. Nodes of
/// earlier versions use it, too; their resets name no uid. Except for a save, `revisions` has the partition
/// of the id.
inline constexpr const char* kPostgresqlJudge = R"sql(
CREATE OR REPLACE FUNCTION processhub_judge(
  kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[],
  incarnations bigint[], revisions bigint[] /*2 , format int */ /*3 , format_3 int */)
RETURNS TABLE (at int, verdict int, latest_epoch bigint, latest_restarts bigint, latest_node text,
               latest_incarnation bigint, latest_revision bigint, latest_record bytea)
LANGUAGE plpgsql AS $judge$
DECLARE
  r processhub_children;
  n bigint := 0;
  now_us bigint := (extract(epoch FROM clock_timestamp()) * 1000000)::bigint;
BEGIN
  IF kinds && ARRAY['claim', 'erase', 'reset'] THEN
    SELECT last INTO n FROM processhub_changes FOR UPDATE;
  END IF;
  PERFORM set_config('lock_timeout', '100ms', true);
  PERFORM 1 FROM processhub_children c WHERE c.uid = ANY(uids) ORDER BY c.uid FOR NO KEY UPDATE;
  FOR i IN 1 .. array_length(kinds, 1) LOOP
    at := i; verdict := 0; latest_epoch := 0; latest_restarts := 0; latest_node := ''; latest_incarnation := 0;
    latest_revision := 0; latest_record := NULL;
    SELECT * INTO r FROM processhub_children c
      WHERE CASE WHEN kinds[i] = 'reset' THEN c.id = ids[i] AND NOT c.erased ELSE c.uid = uids[i] END;
    IF kinds[i] = 'save' THEN
      IF r.uid IS NULL OR r.erased OR (r.epoch, r.restarts, r.node, r.incarnation)
          < (epochs[i], restart_counts[i], nodes[i] COLLATE "C", incarnations[i]) THEN
        verdict := 2;
      ELSIF (epochs[i], restart_counts[i], nodes[i] COLLATE "C", incarnations[i], revisions[i])
            < (r.epoch, r.restarts, r.node, r.incarnation, r.revision) THEN
        verdict := 1;
      ELSE
        UPDATE processhub_children c SET revision = revisions[i], record = texts[i], saved = now_us WHERE c.uid = uids[i];
      END IF;
    ELSIF kinds[i] = 'claim' THEN
      IF r.uid IS NULL THEN
        /*2 IF EXISTS (SELECT FROM processhub_purged p WHERE p.origin = substring(uids[i] FROM '^(.*)#') AND
            p.counter >= substring(uids[i] FROM '\d+$')::bigint) THEN
          verdict := 2;
        ELS*/IF EXISTS (SELECT 1 FROM processhub_children c WHERE c.id = ids[i] AND NOT c.erased) THEN
          verdict := 3;
        ELSE
          n := n + 1;
          INSERT INTO processhub_children VALUES (uids[i], ids[i], texts[i], epochs[i], restart_counts[i], nodes[i],
                                                  incarnations[i], 0, NULL, NULL, n, false);
          /*3 PERFORM processhub_mark_head(revisions[i], ids[i], false); */
        END IF;
      ELSIF r.erased THEN
        verdict := 2;
      ELSIF (epochs[i], restart_counts[i], nodes[i] COLLATE "C", incarnations[i])
            < (r.epoch, r.restarts, r.node, r.incarnation) THEN
        verdict := 1;
      ELSE
        latest_revision := r.revision;
        latest_record := r.record;
        IF (epochs[i], restart_counts[i], nodes[i], incarnations[i])
           IS DISTINCT FROM (r.epoch, r.restarts, r.node, r.incarnation) THEN
          n := n + 1;
          UPDATE processhub_children c SET epoch = epochs[i], restarts = restart_counts[i], node = nodes[i],
            incarnation = incarnations[i], changed = n WHERE c.uid = uids[i];
        END IF;
      END IF;
    ELSIF kinds[i] = 'erase' THEN
      IF r.uid IS NULL THEN
        n := n + 1;
        INSERT INTO processhub_children VALUES (uids[i], ids[i], texts[i], 0, 0, '', 0, 0, NULL, now_us, n, true);
      ELSIF NOT r.erased THEN
        n := n + 1;
        UPDATE processhub_children c SET erased = true, record = NULL, saved = now_us, changed = n WHERE c.uid = uids[i];
        /*2 UPDATE processhub_entry_sets SET owner = NULL WHERE owner = r.id AND NOT of_entity; */
        /*3 PERFORM processhub_drop_delayed(revisions[i], r.id, 9223372036854775807);
        EXECUTE 'DELETE FROM processhub_views WHERE part = $1 AND id = $2' USING revisions[i], r.id; */
      END IF;
    ELSIF kinds[i] = 'edit' THEN
      UPDATE processhub_children c SET spec = texts[i] WHERE c.uid = uids[i] AND NOT c.erased;
    ELSIF r.uid IS NULL THEN  -- reset
      verdict := 4;
    ELSIF uids[i] <> '' AND (r.uid <> uids[i] OR r.epoch <> epochs[i]) THEN
      verdict := 1;
    ELSE
      n := n + 1;
      UPDATE processhub_children c SET record = NULL, epoch = c.epoch + 1, restarts = 0, node = '', incarnation = 0,
        changed = n WHERE c.uid = r.uid;
      /*2 UPDATE processhub_entry_sets SET owner = NULL WHERE owner = r.id AND NOT of_entity; */
      /*3 PERFORM processhub_drop_delayed(revisions[i], r.id, 9223372036854775807);
      EXECUTE 'DELETE FROM processhub_views WHERE part = $1 AND id = $2' USING revisions[i], r.id; */
    END IF;
    IF verdict = 1 THEN
      latest_epoch := r.epoch; latest_restarts := r.restarts; latest_node := r.node;
      latest_incarnation := r.incarnation;
    END IF;
    RETURN NEXT;
  END LOOP;
  IF kinds && ARRAY['claim', 'erase', 'reset'] THEN
    UPDATE processhub_changes SET last = n;
  END IF;
END
$judge$;
COMMENT ON FUNCTION processhub_judge IS 'rules 4';
)sql";

/// Whether processhub_judge is of an earlier version than the one above.
inline constexpr const char* kPostgresqlJudgeIsOld = R"(
SELECT coalesce(substring(obj_description(to_regproc('processhub_judge'), 'pg_proc') FROM 'rules (\d+)')::int, 1) < 4
)";

/// Whether processhub_write is missing, or waits longer for a locked row than the one below.
inline constexpr const char* kPostgresqlWriteIsOld = R"(
SELECT NOT EXISTS (SELECT FROM pg_proc WHERE oid = to_regproc('processhub_write') AND NOT 'lock_timeout=5s' = ANY(proconfig))
)";

/// processhub_changes has no key. Without a replica identity it cannot be updated once it is published.
inline constexpr const char* kPostgresqlLacksIdentity = R"(
SELECT relreplident = 'd' AND NOT relhasindex FROM pg_class WHERE oid = 'processhub_changes'::regclass
)";
inline constexpr const char* kPostgresqlAddIdentity = R"(
DO $$ BEGIN SET LOCAL lock_timeout = '1s'; ALTER TABLE processhub_changes REPLICA IDENTITY FULL; END $$
)";
inline constexpr const char* kPostgresqlCannotAddIdentity = R"(
SELECT NOT pg_has_role(relowner, 'USAGE') AND EXISTS (SELECT FROM pg_publication_tables t JOIN pg_publication p USING (pubname)
    WHERE p.pubupdate AND t.tablename = relname AND t.schemaname = relnamespace::regnamespace::text)
FROM pg_class WHERE oid = 'processhub_changes'::regclass
)";

/// Most of what comes are saves of the generation that has the row. This does those of one node in one
/// statement, and says which ones are left for the judge: mostly none. The server plans it once for each
/// connection, so it must go by the index however small the table is then. That also locks the rows in the
/// order in which they are given. It hardly waits for a locked row, because the whole batch would wait.
inline constexpr const char* kPostgresqlWrite = R"sql(
CREATE OR REPLACE FUNCTION processhub_write(
  uids text[], records bytea[], epochs bigint[], restart_counts bigint[], revisions bigint[], of_node text,
  of_incarnation bigint /*2 , format int */ /*3 , format_3 int */)
RETURNS SETOF bigint LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off SET lock_timeout = '100ms' AS $write$
DECLARE
  now_us bigint := (extract(epoch FROM clock_timestamp()) * 1000000)::bigint;
  written bigint;
BEGIN
  UPDATE processhub_children c SET revision = n.revision, record = n.record, saved = now_us
  FROM (SELECT unnest(uids) uid, unnest(records) record, unnest(epochs) epoch,  -- in FROM they would be copied
               unnest(restart_counts) restarts, unnest(revisions) revision) n
  WHERE c.uid BETWEEN n.uid AND n.uid AND c.erased::int = 0 AND  -- with = or NOT it may walk a whole index
    (c.epoch, c.restarts, c.node, c.incarnation) = (n.epoch, n.restarts, of_node, of_incarnation) AND
    c.revision <= n.revision;
  GET DIAGNOSTICS written = ROW_COUNT;
  IF written < cardinality(uids) THEN
    RETURN QUERY
      SELECT n.place
      FROM unnest(uids, epochs, restart_counts, revisions) WITH ORDINALITY n (uid, epoch, restarts, revision, place)
      WHERE NOT EXISTS (SELECT FROM processhub_children c WHERE c.uid BETWEEN n.uid AND n.uid AND
        (c.epoch, c.restarts, c.node, c.incarnation, c.revision, c.saved)
        = (n.epoch, n.restarts, of_node, of_incarnation, n.revision, now_us));
  END IF;
END
$write$;
)sql";

/// A node says that it lives, and those that were silent for $3 µs are forgotten. All that live, each with
/// Rewinds::Times. It writes nothing unless the store has the id $4.
inline constexpr const char* kPostgresqlHear = R"(
WITH now AS (SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS us FROM processhub_about
             WHERE name = 'store' AND value = $4),
  gone AS (DELETE FROM processhub_nodes WHERE (node, incarnation) IN (SELECT node, incarnation FROM processhub_nodes n, now
           WHERE n.heard < now.us - $3::bigint AND (n.node, n.incarnation) <> ($1, $2::bigint) FOR UPDATE OF n SKIP LOCKED)),
  here AS (INSERT INTO processhub_nodes SELECT $1, $2::bigint, us FROM now
           ON CONFLICT (node, incarnation) DO UPDATE SET heard = EXCLUDED.heard RETURNING node, incarnation),
  alive AS (SELECT * FROM here UNION
            SELECT n.node, n.incarnation FROM processhub_nodes n, now WHERE n.heard >= now.us - $3::bigint),
  found AS (SELECT coalesce(max(heard) FILTER (WHERE (node, incarnation) = ($1, $2::bigint)), 0) own,
                   coalesce(max(heard), 0) newest FROM processhub_nodes)
SELECT node, incarnation, own, newest, us FROM alive, found, now
)";

inline constexpr const char* kPostgresqlLackingRights = R"(
SELECT what || ' on ' || name
FROM (VALUES ('processhub_children', 'SELECT INSERT UPDATE'), ('processhub_changes', 'SELECT UPDATE'),
             ('processhub_nodes', 'SELECT INSERT UPDATE DELETE')) needed (name, rights),
  unnest(string_to_array(rights, ' ')) what
WHERE NOT has_table_privilege(name, what)
UNION ALL SELECT 'EXECUTE on processhub_judge' WHERE NOT has_function_privilege('processhub_judge'::regproc, 'EXECUTE')
)";

}  // namespace processhub::store
