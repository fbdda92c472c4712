# Stands in for Docker Hub's httpd: busybox serves its start page on port 80.
TAG=2.4 CMD='["httpd","-f","-v","-h","/usr/local/apache2/htdocs"]'
mkdir -p "$root/usr/local/apache2/htdocs"
echo '<html><body><h1>It works!</h1></body></html>' > "$root/usr/local/apache2/htdocs/index.html"
