truth: Healthy. The same noise as in shop.
parts: [postgres, redis, front, worker]
questions: ['any problems in staging?', 'what is wrong in staging?']
