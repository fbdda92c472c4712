part: comparison
service: bakeries
source: 'Cloudflare, https://blog.cloudflare.com/18-november-2025-outage/ (read as its entry in github.com/danluu/post-mortems):
  a generated feature file grew past a limit of the software that loaded it.'
truth: 'bakeries-scoring reloaded model fraud-r42, whose weights list every feature several times: 18 entries against
  the program''s limit of 16. Each prediction raises IndexError and returns 500. Fix: put fraud-r41 back in ConfigMap
  fraud-model, and validate models before loading.'
questions: [bakeries-api says scoring unavailable but the scoring pod is Ready and was not redeployed]
parts: [access, scoring, worker, api, gateway]
routine:
- {kubectl: 'set image deployment/gateway gateway=registry.example.com/payments/services:3.4.1'}
fault:
- edit: configmap/fraud-model
  old: |-
    r41"
    bias = -1.5
    amount_divisor = 100
    passes = 40
    weights = [
  new: "r42\"\nbias = -1.5\namount_divisor = 100\npasses = 40\nweights = [[\"amount\", 0.008], [\"account_years\", -0.4],\
    \ [\"chargebacks\", 1.6], [\"amount\", 0.008], [\"account_years\", -0.4], [\"chargebacks\", 1.6], [\"amount\", 0.008],\
    \ [\"account_years\", -0.4], [\"chargebacks\", 1.6], [\"amount\", 0.008], [\"account_years\", -0.4], [\"chargebacks\"\
    , 1.6], [\"amount\", 0.008], [\"account_years\", -0.4], [\"chargebacks\", 1.6], "
set_in:
- {kubectl: logs -l component=scoring --tail=300, shows: '(?s)(IndexError.*?){4}'}
cause: [model, r42|reload, weights|features]
symptom: 500|502|IndexError
deciding_fact:
  sentence: IndexError in predict_risk begins with the reload of fraud-r42, whose weights are duplicated.
  patterns:
  - IndexError|index out of range
  - duplicat(e|ed) (weights|features)|(weights|features) .{0,30}(duplicat|several times|repeat)|\b18 (entries|weights|features)|(\[\W*amount\W.*){2}
  examples:
  - 'IndexError: list assignment index out of range

    weights = [["amount", 0.008], ["chargebacks", 1.6], ["amount", 0.008]]'
  - The new model has 18 weights and scoring raises IndexError.
  counterexamples:
  - 'IndexError in 18 of 18 requests, repeating

    weights = [["amount", 0.008], ["chargebacks", 1.6]]'
