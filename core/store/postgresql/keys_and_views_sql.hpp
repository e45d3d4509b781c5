// The functions of format 3 for idempotency keys, views and the expiry of entities. They belong to
// kPostgresqlRevision, as those of format_3_sql.hpp do.
#pragma once

namespace processhub::store {

/// A batch without keys and views uses these two, which every revision has.
inline constexpr const char* kPostgresqlFunctionsWithoutKeys = R"sql(
CREATE OR REPLACE FUNCTION processhub_commit(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
  uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[],
  records bytea[], dues bigint[], empties bigint[], newest_calls bigint[],
  taken_of bigint[], taken_numbers bigint[], taken_tags text[],
  sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[],
  dropped_of bigint[], dropped_tables bigint[],
  entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[],
  discarded_of bigint[], discarded_below bigint[])
RETURNS TABLE (at int, verdict int, latest_epoch bigint, latest_restarts bigint, latest_node text,
               latest_incarnation bigint) LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
BEGIN
  RETURN QUERY SELECT * FROM processhub_commit_all($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16,
    $17, $18, $19, $20, $21, $22, $23, $24, $25, $26, $27, $28, $29, $30, $31, $32,
    NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
END $$;

CREATE OR REPLACE FUNCTION processhub_send(callers bigint[], numbers bigint[], settleds bigint[], limits bigint[],
  parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], format_3 int)
RETURNS SETOF int LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
BEGIN
  RETURN QUERY SELECT processhub_send_all($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, NULL, NULL, NULL, NULL);
END $$;
)sql";

inline constexpr const char* kPostgresqlKeyAndViewFunctions = R"sql(
-- Adds the keys of sent messages in one order for all nodes, which would otherwise deadlock over duplicates. True for
-- each message that has added its key.
CREATE OR REPLACE FUNCTION processhub_add_keys(wanted boolean[], parts bigint[], ids text[], callers text[], names bytea[],
  hashes bigint[], retentions bigint[], now_us bigint) RETURNS boolean[] LANGUAGE plpgsql AS $$
DECLARE
  added boolean[] := array_fill(false, ARRAY[cardinality(ids)]);
  k record;
BEGIN
  FOR k IN SELECT * FROM unnest(ids, callers, names) WITH ORDINALITY t (id, caller, name, n)
      WHERE name <> '' AND wanted[n] IS NOT FALSE ORDER BY id COLLATE "C", caller COLLATE "C", name, n LOOP
    INSERT INTO processhub_keys VALUES (parts[k.n], k.id, 1, k.caller, k.name, hashes[k.n], 0, '', now_us + retentions[k.n])
    ON CONFLICT (part, receiver, kind, caller, key) DO NOTHING;
    added[k.n] := FOUND;
  END LOOP;
  RETURN added;
END $$;

-- Of a sent message. 0: the key is new, 100: it is repeated, 3: it was used for another message. The insert waits
-- for a session that adds the same key. The loop repeats only if a purge deletes the key in between.
CREATE OR REPLACE FUNCTION processhub_check_key(of_part bigint, id text, of_caller text, name bytea, hash bigint,
  until bigint, adds boolean) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
  known bigint;
BEGIN
  LOOP
    INSERT INTO processhub_keys SELECT of_part, id, 1, of_caller, name, hash, 0, '', until WHERE adds
    ON CONFLICT (part, receiver, kind, caller, key) DO NOTHING;
    EXIT WHEN FOUND;
    SELECT request_hash INTO known FROM processhub_keys
    WHERE (part, receiver, kind, caller, key) = (of_part, id, 1, of_caller, name);
    EXIT WHEN FOUND OR NOT adds;
  END LOOP;
  RETURN CASE WHEN known IS NULL THEN 0 WHEN known = hash THEN 100 ELSE 3 END;
END $$;

-- The places of the keys of calls that are known, with their rows.
CREATE OR REPLACE FUNCTION processhub_read_keys(parts bigint[], ids text[], callers text[], names bytea[])
RETURNS TABLE (at int, hash bigint, code int, body bytea, until bigint) PLPGSQL AS $$
BEGIN
  RETURN QUERY SELECT i, k.* FROM generate_series(1, cardinality(ids)) i, LATERAL (
    SELECT request_hash, outcome, answer, expires FROM processhub_keys
    WHERE (part, receiver, kind, caller, key) = (parts[i], ids[i], 0, callers[i], names[i]) LIMIT 1) k;
END $$;

-- Planned each time: a plan for an empty table may walk any index that has the id, also one of a user.
CREATE OR REPLACE FUNCTION processhub_drop_views(parts bigint[], ids text[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE 'DELETE FROM processhub_views v USING unnest($1, $2) t (part, id) WHERE v.part = ANY(ARRAY[t.part]) AND v.id = t.id'
  USING parts, ids;
END $$;

CREATE OR REPLACE FUNCTION processhub_expire(low text, high text, most bigint, age bigint, node_us bigint,
  OUT examined bigint, OUT last_id text, OUT expired bigint) PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  parts bigint[] := '{}';
  ids text[] := '{}';
  r record;
BEGIN
  examined := 0;
  FOR r IN SELECT id, part, lease, revision, saved, due FROM processhub_entities
      WHERE id > low AND id < high AND empty_since IS NULL ORDER BY id LIMIT most LOOP
    examined := examined + 1; last_id := r.id;
    CONTINUE WHEN r.saved > now_us - age OR r.due IS NOT NULL;
    CONTINUE WHEN EXISTS (SELECT FROM processhub_leases WHERE number = r.lease) OR
      EXISTS (SELECT FROM processhub_messages WHERE part = r.part AND receiver = r.id) OR
      EXISTS (SELECT FROM processhub_delayed_messages WHERE part = r.part AND receiver = r.id) OR
      EXISTS (SELECT FROM processhub_dead_letters WHERE part = r.part AND receiver = r.id);
    PERFORM FROM processhub_entities WHERE id = r.id AND (lease, revision) = (r.lease, r.revision) AND empty_since IS NULL
    FOR NO KEY UPDATE SKIP LOCKED;
    CONTINUE WHEN NOT FOUND;
    UPDATE processhub_entities SET record = NULL, empty_since = now_us,
      newest_call = coalesce(nullif(newest_call, 0), greatest(node_us - (now_us - saved), 0)) WHERE id = r.id;
    UPDATE processhub_entry_sets SET owner = NULL WHERE owner = r.id AND of_entity;
    parts := parts || r.part::bigint; ids := ids || r.id;
  END LOOP;
  expired := cardinality(ids);
  IF expired > 0 THEN PERFORM processhub_drop_views(parts, ids), processhub_add('entities', -expired); END IF;
END $$;
)sql";

}  // namespace processhub::store
