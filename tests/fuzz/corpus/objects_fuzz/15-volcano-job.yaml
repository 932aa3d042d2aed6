apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: ep-train, namespace: research}
spec:
  schedulerName: volcano
  queue: research
  minAvailable: 25
  networkTopology: {mode: soft, highestTierAllowed: 2}
  tasks:
  - name: master
    replicas: 1
    template:
      spec:
        restartPolicy: Never
        containers:
        - {name: m, image: registry.example.com/m:1, resources: {requests: {cpu: "8", memory: 32Gi}}}
  - name: worker
    replicas: 32
    minAvailable: 24
    partitionPolicy:
      totalPartitions: 4
      partitionSize: 8
      minPartitions: 3
      networkTopology: {mode: hard, highestTierAllowed: 1}
    template:
      spec:
        restartPolicy: Never
        containers:
        - {name: w, image: registry.example.com/w:1, resources: {limits: {cpu: "128", memory: 800Gi, nvidia.com/gpu: "4"}}}
---
apiVersion: topology.volcano.sh/v1alpha1
kind: HyperNode
metadata: {name: nvl-r01}
spec:
  tier: 1
  tierName: nvlink
  members:
  - {type: Node, selector: {regexMatch: {pattern: "^gb200-r01-t[0-9]+$"}}}
---
apiVersion: topology.volcano.sh/v1alpha1
kind: HyperNode
metadata: {name: nvl-r02}
spec:
  tier: 1
  tierName: nvlink
  members:
  - {type: Node, selector: {labelMatch: {matchLabels: {node.coreweave.cloud/rack: r02}}}}
---
apiVersion: topology.volcano.sh/v1alpha1
kind: HyperNode
metadata: {name: spine-1}
spec:
  tier: 2
  tierName: spine
  members:
  - {type: HyperNode, selector: {exactMatch: {name: nvl-r01}}}
  - {type: HyperNode, selector: {exactMatch: {name: nvl-r02}}}
