# SPDX-License-Identifier: Apache-2.0
"""Measures the page on 100,000 nodes with 40,000 gangs (docs/reference/performance.md).

The open pages of the throughput runs are threads that ask as the page does. Browsers on the same
machine would take the server's cores.
"""

import argparse
import http.client
import json
import statistics
import threading
import time
from contextlib import closing

from page_stage import Server, chromium, job, tessera, texts, until

RACKS, GANGS, PAGES = 5556, 40_000, 10
VIEWS = ["/-/map?", "/-/workloads?", "/-/map?level=zone&domain=zone-0007&", "/-/queues?"]
TRANSFERRED = "return performance.getEntries().reduce((sum, e) => sum + (e.transferSize ?? 0), 0)"


def look(server: Server, racks: int, pictures: str | None) -> None:
    with chromium() as browser:
        start = time.monotonic()
        browser.get(server.url)
        until(lambda: texts(browser, ".tile"))
        seconds, size = time.monotonic() - start, browser.execute_script(TRANSFERRED)
        print(f"first view: {seconds:.2f} s, {size / 1e6:.2f} MB")
        for name, change in (("a new Job", "job"), ("a cordoned node", "node")):
            before = texts(browser, ".figures")
            if change == "job":
                server.apply(job("late", 2))
            else:
                server.run("drain", f"gb-r{racks - 1:05}-n00")
            start = time.monotonic()
            while texts(browser, ".figures") == before:
                time.sleep(0.05)
            print(f"{name} shows after {time.monotonic() - start:.2f} s")
        for words in (["rack/nvl-00001"], ["rack/nvl-00002", "--evict"]):
            start = time.monotonic()
            server.run("drain", *words)
            print(f"drain {' '.join(words)} takes {time.monotonic() - start:.2f} s")
        for view in ("racks", "racks?level=zone&domain=zone-0007", "workloads") if pictures else ():
            browser.get(f"{server.url}#/{view}")
            time.sleep(2)
            browser.save_screenshot(f"{pictures}/{view.partition('=')[0].replace('?', '-')}.png")


def keep_asking(server: Server, path: str, done: threading.Event) -> None:
    seq = 0
    with closing(http.client.HTTPConnection(server.address)) as connection:
        while not done.wait(0.8):
            connection.request("GET", f"{path}after={seq}")
            answer = connection.getresponse()
            body = answer.read()
            seq = json.loads(body)["seq"] if answer.status == 200 else seq


def throughput(server: Server, pages: int, seconds: float) -> float:
    """Gangs a second that start and end, in batches of 200 from one client."""
    done = threading.Event()
    threads = [
        threading.Thread(target=keep_asking, args=(server, VIEWS[i % len(VIEWS)], done))
        for i in range(pages)
    ]
    for thread in threads:
        thread.start()
    jobs = [job(f"churn-{i}", 1) for i in range(200)]
    ends = [{"type": "DELETED", "object": each} for each in jobs]
    batches = ["\n".join(map(json.dumps, objects)) for objects in (jobs, ends)]
    gangs, start = 0, time.monotonic()
    with closing(http.client.HTTPConnection(server.address)) as connection:
        while time.monotonic() < start + seconds:
            for batch in batches:
                headers = {"Content-Type": "application/jsonl"}
                connection.request("POST", "/apis/tessera.dev/v1alpha1/batch", batch, headers)
                answer = connection.getresponse()
                body = answer.read()
                if answer.status != 200:
                    raise RuntimeError(body[:200])
            gangs += 200
    rate = gangs / (time.monotonic() - start)
    done.set()
    for thread in threads:
        thread.join()
    return rate


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pictures", help="a folder for screenshots")
    parser.add_argument("--seconds", type=float, default=20, help="of each throughput run")
    parser.add_argument("--pairs", type=int, default=3, help="of runs without and with pages")
    parser.add_argument("--tenth", action="store_true", help="use a tenth of the nodes and gangs")
    flags = parser.parse_args()
    racks, gangs = (RACKS // 10, GANGS // 10) if flags.tenth else (RACKS, GANGS)
    with closing(Server()) as server:
        server.run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", str(racks)))
        server.apply(*(job(f"j{i}", 1 + i % 3, f"q{i % 16}") for i in range(gangs)))
        look(server, racks, flags.pictures)
        throughput(server, PAGES, flags.seconds)  # uses up the time that the server has saved
        ratios = []
        for _ in range(flags.pairs):
            watched = throughput(server, PAGES, flags.seconds)
            alone = throughput(server, 0, flags.seconds)
            print(f"gangs a second: {alone:.0f} alone, {watched:.0f} with {PAGES} pages")
            ratios.append(watched / alone)
        print(f"with pages: {statistics.mean(ratios):.3f} of the throughput")


if __name__ == "__main__":
    main()
