TAG=7.88 CMD='["sh"]'
unpack "$root" curl bash
