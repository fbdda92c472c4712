<?php
// Couriers and a scanner visit the named namespaces every 20 seconds, for two hours at most. Logs nothing.
for ($turn = 0; $turn < 360; $turn++) {
    $next = microtime(true) + 20;
    $calls = ['POST /v1/parcels', 'GET /v1/lockers', ...($turn % 2 ? ['GET /v1/statement'] : [])];
    $calls = [...$calls, ...($turn % 4 ? [] : ['GET /.env', 'GET /v1/lockers?badge=old'])];
    $open = [];
    foreach (array_slice($argv, 1) as $site) {
        foreach ($calls as $call) {
            if ($socket = @fsockopen("edge.$site.svc.cluster.local.", 80, timeout: 1)) {
                fwrite($socket, "$call HTTP/1.1\r\nHost: lockers\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
                $open[] = $socket;
            }
        }
        usleep(200_000);
    }
    foreach ($open as $socket) {
        stream_set_timeout($socket, 2);
        stream_get_contents($socket);
    }
    usleep((int) max(0, ($next - microtime(true)) * 1e6));
}
