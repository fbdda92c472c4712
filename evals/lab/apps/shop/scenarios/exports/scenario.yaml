truth: api revision 2 set EXPORT_PAGES=200; each export passes the 128Mi limit and the kernel kills gunicorn's worker process
  (signal 9). The container lives on and never restarts.
parts: [front]
fault:
- {kubectl: set env deployment/api EXPORT_PAGES=200}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: '(?s)(signal 9.*){2}'}
questions: ['downloading the export gives a 502 in exports, everything else works', 'what is wrong in exports?']
cause: [memory|OOM|signal 9, \bapi\b]
symptom: 502|/api/export|EXPORT_PAGES
marks: [EXPORT_PAGES]
