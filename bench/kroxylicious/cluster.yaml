# A template for bench/proxies.py and the tests of record encryption.
virtualClusters:
  - name: bench
    targetCluster:
      bootstrapServers: $upstream
    gateways:
      - name: default
        portIdentifiesNode:
          bootstrapAddress: $address
          nodeStartPort: $broker_port
          nodeIdRanges: [{name: all, start: 1, end: 1}]
