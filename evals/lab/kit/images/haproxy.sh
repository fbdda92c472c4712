TAG=2.6 CMD='["haproxy"]'
unpack "$root" haproxy
