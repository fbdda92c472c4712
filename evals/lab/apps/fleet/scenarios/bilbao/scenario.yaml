truth: backend revision 2 set ROUTE_TILES=12000 and needs two minutes to start; the liveness probe kills it before that. The
  old pod still serves.
parts: [site]
fault:
- {kubectl: set env deployment/backend ROUTE_TILES=12000}
set_in:
- {kubectl: get pods -l app=backend -o yaml, shows: 'restartCount: [2-9]'}
- {kubectl: get events, shows: failed liveness probe}
questions: ['bilbao backend restarts over and over with exit 137, OOM?', 'what is wrong in bilbao?']
cause: [liveness, 'ROUTE_TILES|\bstart(s|ed|ing|up)?\b|initialDelay']
symptom: \bbackend\b
marks: [ROUTE_TILES]
