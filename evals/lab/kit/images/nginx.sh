TAG=1.22 CMD='["nginx","-g","daemon off;"]'
unpack "$root" nginx-light
mkdir -p "$root"/var/{lib,log}/nginx
