# For a job outside folders and without parameters. The login needs Job/Read and Job/Build.
# Its PASSWORD is an API token, which needs no crumb.
description: Start a new build of a Jenkins job whose last build failed. It builds the job's current code.
parameters:
  job: {description: the job's name, pattern: '[\w.-]+'}
listed: [job]
call:
  method: POST
  path: /job/{job}/build
  statuses: [201]
target:
  reads:
    - path: /job/{job}/api/json
      query: {tree: "buildable,inQueue,nextBuildNumber,lastBuild[number,result]"}
      fields:
        enabled: buildable
        queued: inQueue
        last_build: lastBuild.number
        last_result: lastBuild.result
        next_build: nextBuildNumber
  require: {enabled: [true], queued: [false], last_result: [FAILURE, UNSTABLE, ABORTED]}
outcome:
  reads:
    - path: /job/{job}/{next_build}/api/json
      query: {tree: "building,result"}
      fields: {building: building, result: result}
  succeeded: {building: [false], result: [SUCCESS]}
  failed: {result: [FAILURE, UNSTABLE, ABORTED, NOT_BUILT]}
  within_minutes: 1440
