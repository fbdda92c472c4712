set -e
echo "loading ${ROUTE_TILES:-0} route tiles"
sleep "$((${ROUTE_TILES:-0} / 100))"
exec php -q -S "${LISTEN:-0.0.0.0:9000}" index.php
