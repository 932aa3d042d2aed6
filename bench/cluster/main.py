# SPDX-License-Identifier: Apache-2.0
"""Measures Tessera beside kube-scheduler and the API server's limits, on a local control plane.

It imports the harness of the cluster tests, so run it with PYTHONPATH=tests/cluster.
"""

import argparse

from event import event
from harness.control_plane import control_plane
from harness.programs import tessera_binary
from latency import latency
from rates import bind, gate
from size import size
from stage import Stage

ROWS = {"bind": bind, "gate": gate, "latency": latency, "event": event}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", nargs="+", choices=[*ROWS, "size"], default=[*ROWS, "size"])
    parser.add_argument("--nodes", nargs="+", type=int, default=[1008, 5004])
    options = parser.parse_args()
    if min(options.nodes) < 108:
        parser.error("--nodes must be at least 108, which is six racks")
    tessera_binary()
    for nodes in options.nodes:
        if "size" in options.rows:
            size(nodes)
        if ROWS.keys().isdisjoint(options.rows):
            continue
        with control_plane() as plane:
            stage = Stage(plane, nodes)
            print(f"== {len(stage.nodes)} nodes")
            for name, row in ROWS.items():
                if name in options.rows:
                    row(stage)


if __name__ == "__main__":
    main()
