# Follows cluster.yaml, and turns record encryption on.
defaultFilters: [encryption]
filterDefinitions:
  - name: encryption
    type: RecordEncryption
    config:
      kms: VaultKmsService
      kmsConfig:
        vaultTransitEngineUrl: $vault/v1/transit
        vaultToken: {password: $token}
      selector: TemplateKekSelector
      selectorConfig: {template: "$key"}
