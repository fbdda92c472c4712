TAG=8.2 CMD='["php"]'
unpack "$root" php8.2-cli php8.2-mysql php8.2-memcache mosquitto-clients
ln -sf php8.2 "$root/usr/bin/php"
mkdir -p "$root/etc/php/8.2/cli"
printf '%s\n' extension={pdo,mysqlnd,pdo_mysql,memcache} display_errors=0 log_errors=1 error_log=/dev/stderr \
  error_reporting=E_ALL date.timezone=UTC memory_limit=32M zend.exception_ignore_args=1 > "$root/etc/php/8.2/cli/php.ini"
