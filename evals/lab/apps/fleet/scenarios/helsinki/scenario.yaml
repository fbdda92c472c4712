truth: 'Healthy. In the recording one rollup Job missed its deadline on the busy node, and the next completed. Noise: a PHP
  deprecation notice, 401 for an expired badge, 404 for /.env.'
parts: [mariadb, memcached, mosquitto, site, ingest, rollup]
questions: [quick health check on helsinki please, 'what is wrong in helsinki?']
