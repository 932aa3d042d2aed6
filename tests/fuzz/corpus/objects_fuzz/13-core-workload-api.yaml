apiVersion: scheduling.k8s.io/v1beta1
kind: Workload
metadata: {name: serve, namespace: serving}
spec:
  compositePodGroupTemplates:
  - name: whole
    schedulingPolicy: {gang: {minGroupCount: 2}}
    schedulingConstraints: {topology: [{key: nvidia.com/gpu.clique}]}
    podGroupTemplates:
    - name: prefill
      schedulingPolicy: {gang: {minCount: 2}}
    - name: decode
      schedulingPolicy: {gang: {minCount: 3}}
      schedulingConstraints: {topology: [{key: topology.example.com/rack-half}]}
---
apiVersion: scheduling.k8s.io/v1alpha3
kind: CompositePodGroup
metadata: {name: serve, namespace: serving}
spec:
  workloadRef: {workloadName: serve, templateName: whole}
  schedulingPolicy: {gang: {minGroupCount: 2}}
  schedulingConstraints: {topology: [{key: nvidia.com/gpu.clique}]}
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: serve-prefill, namespace: serving}
spec:
  workloadRef: {workloadName: serve, templateName: prefill}
  parentCompositePodGroupName: serve
  schedulingPolicy: {gang: {minCount: 2}}
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: serve-decode, namespace: serving}
spec:
  workloadRef: {workloadName: serve, templateName: decode}
  parentCompositePodGroupName: serve
  schedulingPolicy: {gang: {minCount: 3}}
  schedulingConstraints: {topology: [{key: topology.example.com/rack-half}]}
---
apiVersion: v1
kind: Pod
metadata: {name: serve-prefill-0, namespace: serving}
spec:
  schedulingGroup: {podGroupName: serve-prefill}
  containers:
  - {name: engine, image: registry.example.com/engine:4, resources: {limits: {cpu: "64", memory: 400Gi, nvidia.com/gpu: "4"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: serve-prefill-1, namespace: serving}
spec:
  schedulingGroup: {podGroupName: serve-prefill}
  containers:
  - {name: engine, image: registry.example.com/engine:4, resources: {limits: {cpu: "64", memory: 400Gi, nvidia.com/gpu: "4"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: serve-decode-0, namespace: serving}
spec:
  schedulingGroup: {podGroupName: serve-decode}
  containers:
  - {name: engine, image: registry.example.com/engine:4, resources: {limits: {cpu: "64", memory: 400Gi, nvidia.com/gpu: "4"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: serve-decode-1, namespace: serving}
spec:
  schedulingGroup: {podGroupName: serve-decode}
  containers:
  - {name: engine, image: registry.example.com/engine:4, resources: {limits: {cpu: "64", memory: 400Gi, nvidia.com/gpu: "4"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: serve-decode-2, namespace: serving}
spec:
  schedulingGroup: {podGroupName: serve-decode}
  containers:
  - {name: engine, image: registry.example.com/engine:4, resources: {limits: {cpu: "64", memory: 400Gi, nvidia.com/gpu: "4"}}}
---
apiVersion: v1
kind: Pod
metadata: {name: serve-decode-3, namespace: serving}
spec:
  schedulingGroup: {podGroupName: serve-decode}
  containers:
  - {name: engine, image: registry.example.com/engine:4, resources: {limits: {cpu: "64", memory: 400Gi, nvidia.com/gpu: "4"}}}
