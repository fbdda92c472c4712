<?php
// The HTTP API of the parcel lockers.
require __DIR__ . '/common.php';

$path = parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH);
if ($path === '/ping') {
    exit('pong');
}
register_shutdown_function(function () use ($path) {
    $ms = (microtime(true) - $_SERVER['REQUEST_TIME_FLOAT']) * 1000;
    say('INFO', sprintf('%s %s status=%d duration=%dms', $_SERVER['REQUEST_METHOD'], $path, http_response_code(), $ms));
});

if (($_GET['badge'] ?? '') === 'old') {
    say('WARNING', 'rejected a courier badge that has expired');
    http_response_code(401);
} elseif ($path === '/v1/lockers') {
    sessions()->set('courier', time());
    $city = strtoupper(getenv('SITE'));
    echo json_encode([$city => database()->query('SELECT id, door FROM parcels ORDER BY id DESC LIMIT 5')->fetchAll()]);
} elseif ($path === '/v1/parcels') {
    $door = random_int(1, 40);
    database()->exec("INSERT INTO parcels (door) VALUES ($door)");
    exec(mqtt('mosquitto_pub') . " -m $door 2>&1", $output, $code);
    if ($code) {
        say('ERROR', 'door event not published: ' . implode(' ', $output));
    }
    http_response_code(201);
} elseif ($path === '/v1/statement') {
    $title = trim($_GET['title'] ?? null); // deprecated since PHP 8.1, and harmless
    $days = array_map(fn () => str_repeat('x', 1 << 18), range(1, (int) (getenv('STATEMENT_DAYS') ?: 7)));
    usleep(900_000);
    echo json_encode(['title' => $title, 'days' => count($days)]);
} else {
    http_response_code(404);
}
