approvals:
  clusters:
    shop-eu:
      rights: policy
      write:
        url: http://kube.test
  enabled: true
  verify_seconds: 5
clusters:
  default: shop-eu
  named:
    shop-eu:
      url: http://kube.test
identity:
  oidc:
    audience: interlock
    issuer: http://id.test
  people:
    person:ana:
    - oidc:ana
    - local:ana
    person:bo:
    - oidc:bo
    - local:bo
    person:cy:
    - oidc:cy
    - local:cy
    person:dee:
    - oidc:dee
    - local:dee
policy:
  bundle: policy
  signers:
    oidc:ana: '-----BEGIN PUBLIC KEY-----

      MCowBQYDK2VwAyEAJdHuMcWpvbMSpdnT/nGDd0YSSTpC1V7jRSez+7uwKFs=

      -----END PUBLIC KEY-----

      '
    oidc:bo: '-----BEGIN PUBLIC KEY-----

      MCowBQYDK2VwAyEArW0T2kCH1eUMxNPqWuuoP6pSWltrrqADMOOOG6NQgns=

      -----END PUBLIC KEY-----

      '
