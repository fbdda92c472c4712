truth: 'Healthy. Noise: MariaDB warns of each TCP probe as an aborted connection, and Mosquitto logs short-lived clients.'
parts: [mariadb, memcached, mosquitto]
questions: ['are the shared services in platform ok?', 'what is wrong in platform?']
