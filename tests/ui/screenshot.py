# SPDX-License-Identifier: Apache-2.0
"""Makes docs/guide/images/page.png, the README's picture of the example cluster."""

from contextlib import closing

from page_stage import ROOT, Server, chromium, texts, until


def main() -> None:
    with closing(Server()) as server, chromium(1400, 420) as browser:
        server.load_example()
        browser.get(f"{server.url}#/racks?by=gang")
        until(lambda: texts(browser, ".rack"))
        browser.save_screenshot(str(ROOT / "docs/guide/images/page.png"))


if __name__ == "__main__":
    main()
