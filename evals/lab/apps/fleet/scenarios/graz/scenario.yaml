truth: Somebody revoked INSERT from the database user lockers; MariaDB answers "INSERT command denied". No Kubernetes object
  changed.
parts: [mariadb, site]
fault:
- {kubectl: exec mariadb-0 -- mariadb -uroot -S /tmp/mysql.sock -e "REVOKE INSERT ON lockers.* FROM lockers"}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(command denied.*){3}'}
questions: [POST /v1/parcels is 500 in graz and there was no deploy, 'what is wrong in graz?']
cause: [denied|privilege|permission|grant|revoke|access violation]
symptom: \bbackend\b
