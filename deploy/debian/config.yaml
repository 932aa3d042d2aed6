# Every tessera command on this machine reads this file, unless --config or TESSERA_CONFIG names another.
# `tessera config explain` describes the keys, and `tessera serve --check` validates the file.
apiVersion: tessera.dev/v1alpha1
kind: Configuration
server:
  address: 127.0.0.1:7272
store:
  dataDir: /var/lib/tessera
