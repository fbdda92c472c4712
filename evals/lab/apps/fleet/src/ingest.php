<?php
// Follows the door events of a site.
require __DIR__ . '/common.php';

say('INFO', 'subscribing to door events');
$events = popen(mqtt('mosquitto_sub'), 'r');
while ($door = fgets($events)) {
    say('INFO', 'door ' . trim($door) . ' closed');
}
say('CRITICAL', 'the subscription ended');
exit(1);
