# Sends the effects of a server to runner.py.
apiVersion: tessera.dev/v1alpha1
kind: Configuration
effects:
  url: http://127.0.0.1:7280/
