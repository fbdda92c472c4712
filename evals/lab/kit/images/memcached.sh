TAG=1.6 CMD='["memcached"]'
unpack "$root" memcached
