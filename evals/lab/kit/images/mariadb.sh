TAG=10.11 CMD='["mariadbd"]'
unpack "$root" mariadb-server-core mariadb-client-core
rm -rf "$root/etc/mysql"
