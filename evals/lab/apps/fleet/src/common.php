<?php
// Connections and logging, shared by the programs of the locker service.

function say(string $level, string $message): void
{
    file_put_contents('php://stderr', sprintf("[%s] app.%s: %s\n", date('c'), $level, $message));
}

function database(): PDO
{
    $dsn = sprintf('mysql:host=%s;port=%s;dbname=lockers', getenv('MYSQL_HOST'), getenv('MYSQL_PORT') ?: 3306);
    return new PDO($dsn, 'lockers', getenv('MYSQL_PASSWORD'), [PDO::ATTR_TIMEOUT => 3]);
}

function sessions(): Memcache
{
    $store = new Memcache();
    if (!$store->connect(getenv('SESSION_HOST'), 11211, 3)) {
        throw new RuntimeException('could not open the session store');
    }
    return $store;
}

function mqtt(string $program): string
{
    return sprintf('%s -h %s -t %s', $program, escapeshellarg(getenv('MQTT_HOST')), escapeshellarg(getenv('SITE') . '/doors'));
}
