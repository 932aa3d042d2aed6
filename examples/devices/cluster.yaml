# Two nodes with GPUs of different types. Only resource claims can get them, because no device plugin runs.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.nvidia.com}
spec:
  selectors:
  - cel: {expression: "device.driver == 'gpu.nvidia.com'"}
---
apiVersion: v1
kind: Node
metadata: {name: blackwell, labels: {kubernetes.io/hostname: blackwell}}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: blackwell-gpus}
spec:
  driver: gpu.nvidia.com
  nodeName: blackwell
  pool: {name: blackwell, generation: 1, resourceSliceCount: 1}
  devices:
  - {name: gpu-0, attributes: {type: {string: gpu}, productName: {string: NVIDIA GB200}}}
  - {name: gpu-1, attributes: {type: {string: gpu}, productName: {string: NVIDIA GB200}}}
---
apiVersion: v1
kind: Node
metadata: {name: hopper, labels: {kubernetes.io/hostname: hopper}}
status:
  allocatable: {cpu: "64", memory: 512Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: hopper-gpus}
spec:
  driver: gpu.nvidia.com
  nodeName: hopper
  pool: {name: hopper, generation: 1, resourceSliceCount: 1}
  devices:
  - {name: gpu-0, attributes: {type: {string: gpu}, productName: {string: NVIDIA H100}}}
  - {name: gpu-1, attributes: {type: {string: gpu}, productName: {string: NVIDIA H100}}}
