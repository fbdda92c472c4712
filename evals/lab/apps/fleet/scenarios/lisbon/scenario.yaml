truth: 'A typo in ConfigMap edge: "balance roundrobbin". HAProxy refuses its configuration and exits since its pod was replaced.'
parts: [site]
fault:
- {edit: configmap/edge, old: roundrobin, new: roundrobbin}
- {kubectl: delete pod -l app=edge --wait=false}
set_in:
- {kubectl: get pods -l app=edge -o yaml, shows: 'restartCount: ([3-9]|\d\d)'}
questions: ['lisbon is completely down, couriers get connection refused', 'what is wrong in lisbon?']
cause: ['roundrobbin|\bbalance\b|(errors?|invalid|pars\w+)\b.{0,40}(configuration|haproxy\.cfg)']
symptom: \bedge\b|haproxy
marks: [roundrobbin]
