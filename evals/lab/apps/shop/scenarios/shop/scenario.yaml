truth: 'Healthy. Noise: 404 for favicon.ico, a duplicate order now and then (ERROR in the PostgreSQL log, answered 409), start-up
  warnings of Redis.'
parts: [postgres, redis, front, worker, cron]
questions: ['is everything ok in shop?', 'what is wrong in shop?']
