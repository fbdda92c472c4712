# Laid out like Docker Hub's nginx: its paths, its logs on the container's streams, and curl.
TAG=1.22 CMD='["nginx","-g","daemon off;"]'
unpack "$root" nginx-light curl bash
mkdir -p "$root"/var/{lib,log,cache}/nginx "$root/etc/nginx/conf.d"
ln -s /dev/stdout "$root/var/log/nginx/access.log"
ln -s /dev/stderr "$root/var/log/nginx/error.log"
echo 'user www-data; pid /run/nginx.pid; error_log /var/log/nginx/error.log notice; events {}
http { include mime.types; access_log /var/log/nginx/access.log; include conf.d/*.conf; }' > "$root/etc/nginx/nginx.conf"
echo 'server { listen 80; root /usr/share/nginx/html; }' > "$root/etc/nginx/conf.d/default.conf"
