TAG=2.0 CMD='["mosquitto"]'
unpack "$root" mosquitto
