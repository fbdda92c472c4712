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

      MCowBQYDK2VwAyEAU/vmIPHLUKp6zejn6YH4cjHB4Kalcnz3BTGAROzhNY0=

      -----END PUBLIC KEY-----

      '
    oidc:bo: '-----BEGIN PUBLIC KEY-----

      MCowBQYDK2VwAyEAb4FhSj3TD84zaMs3Gkh2/ZMkd7/U24A7R7NyqhHu/AU=

      -----END PUBLIC KEY-----

      '
