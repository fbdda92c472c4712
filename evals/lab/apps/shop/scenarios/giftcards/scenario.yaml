truth: 'api revision 2 (image 1.6.0) has a bug: KeyError ''eur'' on each POST /api/orders.'
parts: [front]
fault:
- {kubectl: 'set image deployment/api api=registry.example.com/shop/app:1.6.0'}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: KeyError}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: [buying a gift card gives an error since the last release in giftcards, 'what is wrong in giftcards?']
cause: [KeyError, 1\.6\.0|revision 2]
symptom: \bapi\b
marks: [KeyError]
