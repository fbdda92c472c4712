part: backends
service: daycare
truth: 'Someone added a trigger to the table payments that searches the large, unindexed table sanctions_list with ILIKE
  for every insert. That statement takes most of the database''s time, several hundred ms a payment. Fix: index the lookup
  or move the screening out of the insert.'
questions: ['daycare-api got about 3x slower on POST /v1/payments, no release today. why?']
parts: [access, postgres, scoring, worker, api, gateway]
manifest_edits:
- {file: api.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: worker.yaml, old: '@PGBOUNCER@', new: postgres}
fault:
- {kubectl: 'exec postgres-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d ironwood -c "CREATE TABLE sanctions_list AS SELECT
    md5(n::text) AS name FROM generate_series(1, 600000) n"'}
- {kubectl: exec postgres-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d ironwood -c "CREATE FUNCTION screen_payment() RETURNS
    trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN PERFORM count(*) FROM sanctions_list WHERE name ILIKE ''%'' ||
    NEW.merchant || ''%''; RETURN NEW; END'; CREATE TRIGGER screen_payment BEFORE INSERT ON payments FOR EACH ROW EXECUTE
    FUNCTION screen_payment()"}
set_in:
- {kubectl: exec postgres-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d ironwood -c "SELECT count(*) FROM pg_stat_statements
    WHERE NOT toplevel AND query LIKE '%sanctions_list%' AND calls > 3 AND mean_exec_time > 150", shows: ^1}
cause: [sanctions_list]
symptom: slow|insert
deciding_fact:
  sentence: The statement that searches sanctions_list, which runs with each INSERT INTO payments, takes hundreds of ms
    a call and most of the database's time.
  patterns: [sanctions_list, '\d ?ms|hundreds of ms|most of|slowest|costliest']
