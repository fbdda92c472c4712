TAG=7.0 CMD='["redis-server"]'
unpack "$root" redis-server
