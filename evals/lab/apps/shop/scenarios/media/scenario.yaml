truth: 'A typo in ConfigMap web: unknown directive proxy_read_timout; nginx exits at start since its pod was replaced.'
parts: [front]
fault:
- {edit: configmap/web, old: proxy_read_timeout, new: proxy_read_timout}
- {kubectl: delete pod -l app=web --wait=false}
set_in:
- {kubectl: get pods -l app=web -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: [the media site is down, 'what is wrong in media?']
cause: [proxy_read_timout]
symptom: \bweb\b
marks: [proxy_read_timout, ConfigMap web was changed]
