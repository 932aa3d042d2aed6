#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Serves this folder's cluster and jobs until Ctrl-C, and opens the server's page. Nothing is kept.
# Arguments: the tessera binary (default: the one that `make demo` builds, or the one in PATH), and HOST:PORT.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
binary=${1:-$here/../../build/release/app/tessera}
[ $# -gt 0 ] || [ -x "$binary" ] || binary=$(command -v tessera) || { echo "tessera is not in PATH: give its path" >&2; exit 1; }
address=${2:-127.0.0.1:7272}
work=$(mktemp -d)
printf 'apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nserver: {metricsAddress: ""}\n' >"$work/config.yaml"
"$binary" serve --config "$work/config.yaml" --address "$address" --data-dir "$work/data" 2>"$work/log" &
server=$!
trap 'kill $server 2>/dev/null; wait; rm -rf "$work"' EXIT
trap 'exit 0' INT TERM

# Only its own log shows that it is this server that has the address, and not another one.
until grep -q 'ready at' "$work/log"; do
  kill -0 $server 2>/dev/null || { cat "$work/log" >&2; exit 1; }
  sleep 0.1
done
"$binary" apply -q -s "$address" -f "$here/cluster" -f "$here/jobs" >/dev/null
printf 'The example cluster is at http://%s/ui until you press Ctrl-C.\n' "$address"
if [ -n "${DISPLAY-}${WAYLAND_DISPLAY-}" ] && command -v xdg-open >/dev/null; then xdg-open "http://$address/ui"; fi
wait $server
