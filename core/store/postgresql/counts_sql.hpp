// The triggers and functions that count messages in format 3. The rules at the top of format_3_sql.hpp apply,
// and so does its kPostgresqlRevision.
#pragma once

namespace processhub::store {

inline constexpr const char* kPostgresqlTriggers = R"sql(
DO $$ DECLARE name text; BEGIN
  FOREACH name IN ARRAY ARRAY['messages', 'delayed_messages', 'dead_letters'] LOOP
    EXECUTE format('CREATE TRIGGER processhub_added AFTER INSERT ON processhub_%s REFERENCING NEW TABLE AS changed '
      'EXECUTE FUNCTION processhub_count_messages(%1$L, 1); '
      'CREATE TRIGGER processhub_removed AFTER DELETE ON processhub_%1$s REFERENCING OLD TABLE AS changed '
      'EXECUTE FUNCTION processhub_count_messages(%1$L, ''-1''); '
      'CREATE TRIGGER processhub_emptied AFTER TRUNCATE ON processhub_%1$s '
      'EXECUTE FUNCTION processhub_reset_count(%1$L)', name);
  END LOOP;
END $$;
)sql";

/// Each session adds to rows of its own, whose slot is its pid. So no count makes two nodes wait for each
/// other.
inline constexpr const char* kPostgresqlCountFunctions = R"sql(
CREATE OR REPLACE FUNCTION processhub_add(counter text, amount bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO processhub_counters AS c VALUES (counter, pg_backend_pid(), amount)
  ON CONFLICT (name, slot) DO UPDATE SET value = c.value + amount;
END $$;

CREATE OR REPLACE FUNCTION processhub_count_messages() RETURNS trigger PLPGSQL AS $$
DECLARE
  counter text := TG_ARGV[0];
  sign int := TG_ARGV[1];
  n bigint := (SELECT count(*) FROM changed);
BEGIN
  -- pg_restore has no search path, and restores the counts itself.
  IF n = 0 OR NOT pg_table_is_visible(TG_RELID) THEN RETURN NULL; END IF;
  PERFORM processhub_add(counter, sign * n);
  IF counter = 'dead_letters' THEN RETURN NULL; END IF;
  IF EXISTS (SELECT FROM processhub_inbox_sizes) THEN
    INSERT INTO processhub_inbox_sizes AS s
    SELECT c.part, c.receiver, pg_backend_pid(), counted, size * (counter = 'messages')::int, size * (counter <> 'messages')::int
    FROM (SELECT part, receiver, sign * count(*) AS size FROM changed GROUP BY 1, 2) c, LATERAL (
      SELECT counted FROM processhub_inbox_sizes WHERE part = c.part AND receiver = c.receiver AND slot = 0 OFFSET 0) base
    ON CONFLICT (part, receiver, slot, counted)
    DO UPDATE SET waiting = s.waiting + EXCLUDED.waiting, delayed = s.delayed + EXCLUDED.delayed;
  END IF;
  IF counter = 'messages' AND sign < 0 THEN
    PERFORM processhub_mark_head(c.part, c.receiver, false) FROM (SELECT DISTINCT part, receiver FROM changed) c
    WHERE EXISTS (SELECT FROM processhub_messages WHERE stray) AND
      (SELECT true FROM processhub_messages WHERE stray AND part::int = c.part AND receiver || '' = c.receiver LIMIT 1);
  END IF;
  RETURN NULL;
END $$;

-- It waits for no node, because nodes may be waiting for the truncated table. Large inboxes are counted again.
CREATE OR REPLACE FUNCTION processhub_reset_count() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF NOT pg_table_is_visible(TG_RELID) THEN RETURN NULL; END IF;
  PERFORM processhub_add(name, -sum(value)::bigint) FROM processhub_counters WHERE name = TG_ARGV[0] GROUP BY name;
  DELETE FROM processhub_inbox_sizes WHERE slot = 0 AND (part, receiver, counted) IN (
    SELECT part, receiver, counted FROM processhub_inbox_sizes WHERE slot = 0 FOR UPDATE SKIP LOCKED);
  RETURN NULL;
END $$;

-- A small inbox is counted. A large one is counted once, into slot 0, and then the trigger adds its changes.
CREATE OR REPLACE FUNCTION processhub_inbox_size(of_part bigint, id text, OUT waits bigint, OUT delays bigint)
LANGUAGE plpgsql AS $$
DECLARE
  large CONSTANT int := 32;
  is_stable boolean;
BEGIN
  SELECT (SELECT count(*) FROM (SELECT FROM processhub_messages WHERE part = of_part AND receiver = id LIMIT large) m),
    (SELECT count(*) FROM (SELECT FROM processhub_delayed_messages WHERE part = of_part AND receiver = id LIMIT large) m)
  INTO waits, delays;
  IF waits < large AND delays < large THEN RETURN; END IF;
  SELECT sum(waiting), sum(delayed) INTO waits, delays FROM processhub_inbox_sizes WHERE part = of_part AND receiver = id
  GROUP BY counted HAVING min(slot) = 0 ORDER BY counted DESC LIMIT 1;
  IF FOUND THEN RETURN; END IF;
  -- A commit that is taking messages now would not subtract them.
  SELECT EXISTS (SELECT FROM processhub_messages WHERE part = of_part AND receiver = id AND number = head.number
                 FOR KEY SHARE SKIP LOCKED) INTO is_stable
  FROM (SELECT number FROM processhub_messages WHERE part = of_part AND receiver = id ORDER BY number LIMIT 1) head;
  SELECT (SELECT count(*) FROM processhub_messages WHERE part = of_part AND receiver = id),
    (SELECT count(*) FROM processhub_delayed_messages WHERE part = of_part AND receiver = id) INTO waits, delays;
  IF is_stable IS NOT FALSE THEN
    INSERT INTO processhub_inbox_sizes VALUES (of_part, id, 0, processhub_now(), waits, delays) ON CONFLICT DO NOTHING;
  END IF;
END $$;

CREATE OR REPLACE FUNCTION processhub_purge_counts(counted_by bigint) RETURNS void PLPGSQL AS $$
DECLARE
  r record;
BEGIN
  FOR r IN SELECT * FROM processhub_inbox_sizes s WHERE CASE slot WHEN 0 THEN counted <= counted_by ELSE NOT EXISTS (
      SELECT FROM processhub_inbox_sizes WHERE (part, receiver, slot, counted) = (s.part, s.receiver, 0, s.counted)) END
      FOR UPDATE SKIP LOCKED LOOP
    DELETE FROM processhub_inbox_sizes WHERE (part, receiver, slot, counted) = (r.part, r.receiver, r.slot, r.counted);
  END LOOP;
  FOR r IN SELECT * FROM processhub_counters WHERE slot <> 0 AND slot NOT IN (SELECT pid FROM pg_stat_activity)
      FOR UPDATE SKIP LOCKED LOOP
    DELETE FROM processhub_counters WHERE name = r.name AND slot = r.slot;
    PERFORM processhub_add(r.name, r.value);
  END LOOP;
  DELETE FROM processhub_fences WHERE lease = ANY(ARRAY(SELECT lease FROM processhub_fences
    WHERE lease NOT IN (SELECT number FROM processhub_leases) FOR UPDATE SKIP LOCKED));
END $$;
)sql";

}  // namespace processhub::store
