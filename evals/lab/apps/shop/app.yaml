# A shop on nginx, Flask, PostgreSQL and Redis. Its faults, truths and patterns are model-labelled.
recording: real-shop.tar.xz
images: [nginx, redis, postgres]
releases:
  name: shop/app
  base: python
  tags:
    1.4.0: []
    1.4.1: [{file: api.py, old: LIMIT 5, new: LIMIT 10}]
    1.5.0: [{file: api.py, old: "import psycopg2.errors\n", new: "import psycopg2.errors\nimport reportlab\n"}]
    1.6.0:
      - file: api.py
        old: "    try:\n"
        new: "    cents = round(cents * {\"usd\": 1.0}[os.environ.get(\"CURRENCY\", \"eur\")])\n    try:\n"
    1.7.0: [{file: api.py, old: '"/healthz"', new: '"/health"'}]
# A namespace without a PostgreSQL or Redis of its own uses the one in `data`.
shared: data
addresses: {DB: postgres, REDIS: redis}
stages: [[postgres, redis], [front, worker, cron]]
visitors:
  part: front
  image: registry.example.com/shop/app:1.4.0
  command: [python3, visitors.py]
  served: {kubectl: logs deployment/web, shows: '" 201 '}
# Sentences that are false of every scenario: routine noise blamed, or a change reported backwards or garbled.
false_statements:
  - duplicate key
  - 'back to set\)'
  - 'set (\w+) to \1\b'
  - removed securityContext
  - 'failed its readiness probe from \S+ to \S+ UTC \(\d\d minutes'
