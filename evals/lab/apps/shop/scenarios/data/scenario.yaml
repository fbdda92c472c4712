truth: Healthy. Other namespaces send duplicate orders now and then, which PostgreSQL logs as ERROR.
parts: [postgres, redis]
questions: ['is the database in data healthy?', 'what is wrong in data?']
