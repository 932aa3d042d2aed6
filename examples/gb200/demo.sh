#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Shows what Tessera does, on this folder's cluster: the rack map before, `schedule`, why one job waits, why one job can
# never fit, and the rack map after. Argument: the tessera binary (default: the one that `make demo` builds, or the one in PATH).
set -eu

here=$(cd "$(dirname "$0")" && pwd)
binary=${1:-$here/../../build/release/app/tessera}
[ $# -gt 0 ] || [ -x "$binary" ] || binary=$(command -v tessera) || { echo "tessera is not in PATH: give its path" >&2; exit 1; }
folder=$(cd "$(dirname "$binary")" && pwd)
binary=$folder/$(basename "$binary")
cd "$here"

run() {
  printf '$ tessera %s\n' "$*"
  "$binary" "$@" 2>&1
}

run rackmap -q -C cluster
run schedule -C cluster -f jobs --exit-zero
run explain job/sweep -q -C cluster -f jobs --exit-zero
run explain job/giant -q -C cluster -f jobs --exit-zero
run rackmap -q --by gang -C cluster -f jobs
printf '\nThe binary: %s\nYour cluster:\n' "$binary"
printf '  %s rackmap --live\n' "$binary"
printf '  %s schedule --live -f your-job.yaml\n' "$binary"
printf 'See the example cluster in a browser:\n  %s/page.sh %s\n' "$here" "$binary"
