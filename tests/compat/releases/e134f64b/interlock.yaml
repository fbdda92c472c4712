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

      MCowBQYDK2VwAyEA1Zs7ED9HEMRXNlfKgRPI5qRtzYPITOQpPp+IgbCZMVo=

      -----END PUBLIC KEY-----

      '
    oidc:bo: '-----BEGIN PUBLIC KEY-----

      MCowBQYDK2VwAyEAXXUF3+xPa5q5joJPu21JvSE2vpKY/bbvm9lfJL5Io6Q=

      -----END PUBLIC KEY-----

      '
