TAG=1.35 CMD='["sh"]'
