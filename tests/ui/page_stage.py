# SPDX-License-Identifier: Apache-2.0
"""A server on loopback, and Debian's Chromium to look at its page."""

import json
import os
import socket
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.support.wait import WebDriverWait

ROOT = Path(__file__).resolve().parents[2]
BINARY = os.environ.get("TESSERA_BINARY", str(ROOT / "build/release/app/tessera"))


def tessera(*arguments: str, text: str | None = None) -> str:
    done = subprocess.run([BINARY, *arguments], input=text, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"tessera {arguments[0]}: exit {done.returncode}: {done.stderr}")
    return done.stdout


def until[T](condition: Callable[[], T], seconds: float = 30) -> T:
    no_driver: Any = None  # Selenium only passes it on to the condition.
    result: T = WebDriverWait(no_driver, seconds, 0.05).until(lambda _: condition())
    return result


class Server:
    """With `tokens`, it has one for the role admin, which `run` uses, and one for a viewer."""

    def __init__(self, profile: str = "default", tokens: bool = False, **keys: object) -> None:
        self.scratch = tempfile.TemporaryDirectory()
        self.folder = Path(self.scratch.name)
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.address = f"127.0.0.1:{probe.getsockname()[1]}"
        self.url = f"http://{self.address}/ui"
        self.profile = profile
        self.client = ["--server", self.address]
        server: dict[str, object] = {"address": self.address, "metricsAddress": ""}
        if tokens:
            file = str(self.folder / "tokens")
            server["auth"] = {"tokensFile": file}
            create = ["token", "create", "--tokens-file", file, "--role"]
            self.viewer = tessera(*create, "viewer", "page").strip()
            (self.folder / "admin").write_text(tessera(*create, "admin", "test"))
            self.client += ["--token-file", str(self.folder / "admin")]
        head = {"apiVersion": "tessera.dev/v1alpha1", "kind": "Configuration"}
        (self.folder / "config").write_text(json.dumps(head | {"server": server} | keys))
        self.start()

    def start(self, *flags: str) -> None:
        files = [f"--config={self.folder}/config", f"--data-dir={self.folder}/data"]
        log = self.folder / "log"
        with log.open("w") as output:
            command = [BINARY, "serve", "--profile", self.profile, *files, *flags]
            self.process = subprocess.Popen(command, stderr=output)
        until(lambda: "ready at" in log.read_text() or self.process.poll() is not None)
        if self.process.poll() is not None:
            raise RuntimeError(log.read_text())

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()

    def close(self) -> None:
        self.stop()
        self.scratch.cleanup()

    def run(self, *arguments: str, text: str | None = None) -> str:
        return tessera(*arguments, *self.client, text=text)

    def apply(self, *objects: object) -> None:
        self.run("apply", "-f", "-", text="\n".join(map(json.dumps, objects)))

    def load_example(self) -> None:
        for part in ("cluster", "jobs"):
            self.run("apply", "-f", str(ROOT / "examples/gb200" / part))


def job(name: str, pods: int, queue: str = "gpu", gpus: int = 4, **spec: object) -> dict[str, Any]:
    """A Job in the namespace ml. Up to 18 pods need one rack."""
    required = {"kueue.x-k8s.io/podset-required-topology": "nvidia.com/gpu.clique"}
    container = {"name": "main", "resources": {"limits": {"nvidia.com/gpu": str(gpus)}}}
    template = {
        "metadata": {"annotations": required if pods <= 18 else {}},
        "spec": {"containers": [container]},
    }
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {
            "name": name,
            "namespace": "ml",
            "labels": {"kueue.x-k8s.io/queue-name": queue},
        },
        "spec": {"parallelism": pods, "completions": pods, "template": template, **spec},
    }


def chromium(width: int = 1366, height: int = 768) -> webdriver.Chrome:
    """It resolves no name, so it reaches nothing but the loopback address."""
    options = webdriver.ChromeOptions()
    options.binary_location = "/usr/bin/chromium"
    for flag in ("headless", "no-sandbox", "disable-gpu", "disable-background-networking"):
        options.add_argument(f"--{flag}")
    options.add_argument("--no-proxy-server")
    options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    options.ignore_local_proxy_environment_variables()
    browser = webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)
    size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)
    return browser


def texts(browser: webdriver.Chrome, selector: str) -> list[str]:
    """In one step, since the page may be drawn anew between two."""
    script = "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)"
    return list(browser.execute_script(script, selector))
