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

      MCowBQYDK2VwAyEAdADtxKpssGqK3RxbhMdX6dqZKc27wWVTiS+SAJlgy3I=

      -----END PUBLIC KEY-----

      '
    oidc:bo: '-----BEGIN PUBLIC KEY-----

      MCowBQYDK2VwAyEAfqrLXq5PrL9A7xIq1qR1DCBNK1/+hqxN21mRSstDVcQ=

      -----END PUBLIC KEY-----

      '
