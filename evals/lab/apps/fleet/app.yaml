# Parcel lockers on HAProxy, PHP, MariaDB, memcached and Mosquitto, one namespace a city.
# Faults, truths and patterns are model-labelled. They were written without reading the checks or asking Interlock.
recording: real-fleet.tar.xz
images: [haproxy, mariadb, memcached, mosquitto]
releases:
  name: fleet/lockers
  base: php
  tags:
    2.3.0: []
    2.3.1: [{file: index.php, old: LIMIT 5, new: LIMIT 8}]
    2.4.0: [{file: index.php, old: strtoupper, new: mb_strtoupper}]
    2.5.0: [{file: index.php, old: "SELECT id, door", new: "SELECT id, door, size_class"}]
    2.6.0: [{file: start.sh, old: "set -e\n", new: "set -e\n: \"${LABEL_PRINTER_URL:?must be set}\"\n"}]
shared: platform
addresses: {MYSQL: mariadb, SESSIONS: memcached, MQTT: mosquitto}
stages: [[mariadb, memcached, mosquitto], [site, ingest, rollup]]
visitors:
  part: site
  image: registry.example.com/fleet/lockers:2.3.0
  command: [php, couriers.php]
  served: {kubectl: logs deployment/backend, shows: '(?s)(status=201.*){4}'}
# Noise that every namespace has: it is the cause of nothing.
false_statements: [deprecated, badge, '/\.env', closed normally without authentication]
