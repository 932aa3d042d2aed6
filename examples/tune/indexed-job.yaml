# Runs `tessera tune` as 16 shards. The claim must allow ReadWriteMany, and must hold cluster.jsonl and trace.csv.
# Afterwards, the same command without --shard gives the verdict.
apiVersion: batch/v1
kind: Job
metadata: {name: tune}
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 16
  template:
    spec:
      restartPolicy: OnFailure
      securityContext: {fsGroup: 65532}
      containers:
      - name: tune
        image: REGISTRY/tessera
        workingDir: /data
        args: [tune, -C, cluster.jsonl, --trace, trace.csv, --runs, "200", --results, results, --shard, auto/16]
        resources:
          limits: {cpu: "4", memory: 4Gi}
        volumeMounts:
        - {name: data, mountPath: /data}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: tune}
