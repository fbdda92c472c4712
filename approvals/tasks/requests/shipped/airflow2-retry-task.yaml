# Airflow 2, with basic authentication for its API. The login needs to read the DAG's runs, and to edit its task instances.
description: Retry a failed task of an Airflow DAG run, and the tasks after it that failed with it.
risk: medium
parameters:
  dag: {description: the DAG's id, pattern: '[\w.-]+'}
  run: {description: the run's id, pattern: '[\w.:+-]+'}
  task: {description: the id of the task that failed, pattern: '[\w.-]+'}
listed: [dag]
call:
  method: POST
  path: /api/v1/dags/{dag}/clearTaskInstances
  body:
    dag_run_id: "{run}"
    task_ids: ["{task}"]
    dry_run: false
    only_failed: true
    include_downstream: true
    reset_dag_runs: true
  statuses: [200]
target:
  # The run is read after the task, so that its state is never older than the attempt.
  reads:
    - path: /api/v1/dags/{dag}/dagRuns/{run}/taskInstances/{task}
      fields: {task_state: state, attempt: try_number, ended: end_date}
    - path: /api/v1/dags/{dag}/dagRuns/{run}
      fields: {run_state: state}
  require: {task_state: [failed], run_state: [failed, success]}
outcome:
  changed: attempt
  succeeded: {task_state: [success], run_state: [success]}
  failed: {task_state: [failed], run_state: [failed]}
  within_minutes: 1440
