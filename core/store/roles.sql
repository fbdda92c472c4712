-- Two roles for the split mode (approvals.split: true). `interlock store migrate --roles` runs this after each migration.
-- By hand, as the owner of the database: psql -v ON_ERROR_STOP=1 -1 -f deploy/postgres-roles.sql "$OWNER_URL"
-- Then the roles need a way to log in of their own: ALTER ROLE interlock_chat LOGIN PASSWORD ... (or a certificate).
--
-- interlock_chat may ask for changes and halt everything. It can neither decide, nor mark anything as approved or
-- executed, nor lift a halt, nor bring a policy into force, nor write a review, nor touch what is on record.
DO $$
DECLARE
  own_schema regnamespace := (SELECT relnamespace FROM pg_class WHERE oid = 'audit'::regclass);
  own_tables regclass[] := ARRAY(SELECT oid FROM pg_class WHERE relnamespace = own_schema AND relname = ANY ('{
    alembic_version, attached_file, audit, change, change_event, change_lock, change_step, checkpoint, cursor, decision,
    evidence, execution, feedback, firing_alert, follow_up, halt, history_period, history_record, hold, inbox, incident,
    incident_alert, incident_event, job, night_approval, noted, outbox, person, policy_version, posted, posted_plan,
    receipt, share, signin, signin_name, speaker, spending, team_note, thread, token, turn, turn_subject, typed_value,
    watch}'));
  own_sequence regclass;
  role_name text;
  statement text;
BEGIN
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'interlock_chat') THEN CREATE ROLE interlock_chat; END IF;
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'interlock_approvals') THEN CREATE ROLE interlock_approvals; END IF;
  EXECUTE format('GRANT USAGE ON SCHEMA %s TO interlock_chat, interlock_approvals', own_schema);
  EXECUTE format('REVOKE ALL ON %s FROM PUBLIC, interlock_chat, interlock_approvals', array_to_string(own_tables, ','));
  EXECUTE format('GRANT SELECT ON %s TO interlock_chat, interlock_approvals', array_to_string(own_tables, ','));
  FOR own_sequence IN SELECT objid FROM pg_depend JOIN pg_sequence ON seqrelid = objid
    WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = ANY (own_tables) LOOP
    EXECUTE format('GRANT USAGE ON SEQUENCE %s TO interlock_chat, interlock_approvals', own_sequence);
  END LOOP;
  FOREACH role_name IN ARRAY ARRAY['interlock_chat', 'interlock_approvals'] LOOP
    -- A grant that the owner may not give is only a warning.
    IF NOT has_schema_privilege(role_name, own_schema, 'USAGE') THEN
      RAISE 'the administrator must run: GRANT ALL ON SCHEMA % TO % WITH GRANT OPTION', own_schema, current_user;
    END IF;
    -- A transaction pool passes on no search path of a client, but the server applies that of a role.
    CONTINUE WHEN own_schema::text = 'public' OR EXISTS (
      SELECT FROM pg_db_role_setting, unnest(setconfig) AS setting
      WHERE setrole = role_name::regrole AND setting = 'search_path=' || own_schema
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())));
    statement := format('ALTER ROLE %I IN DATABASE %I SET search_path = %s', role_name, current_database(), own_schema);
    BEGIN
      EXECUTE statement;
    EXCEPTION WHEN insufficient_privilege THEN
      RAISE 'the administrator must run: %', statement;
    END;
  END LOOP;
END
$$;

-- The conversation's own: questions, evidence, jobs, budgets, tokens, what the service notes of itself.
GRANT INSERT, UPDATE, DELETE ON evidence, turn, job, cursor, spending, noted, token, hold, outbox, person TO interlock_chat;
GRANT INSERT, UPDATE, DELETE ON incident, incident_alert, incident_event, firing_alert, turn_subject TO interlock_chat;
GRANT INSERT, UPDATE, DELETE ON inbox, posted, thread, speaker, feedback, team_note, typed_value TO interlock_chat;
GRANT INSERT, UPDATE, DELETE ON signin, share, posted_plan, follow_up, watch, receipt, attached_file TO interlock_chat;
GRANT INSERT, DELETE ON signin_name TO interlock_chat;
GRANT INSERT, UPDATE, DELETE ON history_record, history_period TO interlock_chat;
-- The record and the ways in: rows are added, never changed.
GRANT INSERT ON audit, checkpoint, change, change_event, halt TO interlock_chat;

GRANT INSERT, UPDATE, DELETE ON job, cursor, noted, outbox, person, change_step, signin TO interlock_approvals;
GRANT INSERT, UPDATE ON change, change_lock, halt, night_approval TO interlock_approvals;
GRANT INSERT ON audit, checkpoint, change_event, decision, execution, policy_version, signin_name TO interlock_approvals;
-- SELECT ... FOR UPDATE on a change needs UPDATE, which it has; retention is the owner's.

-- The index of knowledge that replicas share is a cache of the chat's own: it makes and drops its tables there. The approvals never look there.
-- An owner who may create no schema gets it from the administrator, if the index is shared.
DO $$
BEGIN
  IF has_database_privilege(current_database(), 'CREATE') THEN CREATE SCHEMA IF NOT EXISTS knowledge; END IF;
  IF has_schema_privilege(to_regnamespace('knowledge'), 'CREATE WITH GRANT OPTION') THEN
    GRANT USAGE, CREATE ON SCHEMA knowledge TO interlock_chat;
  END IF;
END
$$;
