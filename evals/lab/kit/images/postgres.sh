TAG=15 CMD='["postgres"]'
unpack "$root" postgresql-15 libc-bin
rm -rf "$root"/usr/lib/postgresql/15/lib/{bitcode,llvmjit*}
