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

      MCowBQYDK2VwAyEAvzsHGi8V/VsoL6wtakfZvJjEaLemBr96Nq2rar7Wm4o=

      -----END PUBLIC KEY-----

      '
    oidc:bo: '-----BEGIN PUBLIC KEY-----

      MCowBQYDK2VwAyEA1V+TEcWY6w08VzrsGlJ+nCzsQ9cd48DTWv8dxD37nxw=

      -----END PUBLIC KEY-----

      '
