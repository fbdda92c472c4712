TAG=1.8.4 CMD='["coredns"]'
unpack "$root" libc6
install -D "$LAB/conda/bin/coredns" "$root/usr/bin/coredns"
