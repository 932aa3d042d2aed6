# SPDX-License-Identifier: Apache-2.0
"""The page in Chromium, against a real server (docs/guide/page.md)."""

import json
import socket
import unittest

from selenium.webdriver import ActionChains, Keys
from selenium.webdriver.common.by import By

from page_stage import Server, chromium, job, tessera, texts, until

RACK = "nvidia.com/gpu.clique"


class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(chromium())

    def serve(self, **options):
        self.server = Server(**options)
        self.addCleanup(self.server.close)
        self.addCleanup(self.leave)
        return self.server

    def leave(self):
        """No script has failed, and the policy has blocked nothing."""
        self.browser.get("about:blank")
        faults = [each for each in self.browser.get_log("browser") if each["source"] != "network"]
        self.assertEqual(faults, [])

    def open(self, view):
        self.browser.get(f"{self.server.url}#/{view}")

    def shows(self, words, selector="main"):
        return until(lambda: [each for each in texts(self.browser, selector) if words in each])

    def click(self, text):
        until(lambda: self.browser.find_elements(By.LINK_TEXT, text))[0].click()

    def press(self, *keys):
        ActionChains(self.browser).send_keys(*keys).perform()

    def assert_map_agrees(self, by):
        flag = "gpus" if by == "use" else by
        lines = self.server.run("rackmap", "--no-headers", "--by", flag).splitlines()
        rows = [line.split() for line in lines]
        self.open(f"racks?by={by}")
        wanted = [f"{row[0]}{row[1]}{row[3]} GPUs free" for row in rows]
        until(lambda: texts(self.browser, ".rack") == wanted)
        figures = texts(self.browser, ".figures dd")
        self.assertEqual(int(figures[1]), sum(int(row[3]) for row in rows))
        starts = [sum(int(row[5].split("/")[i]) for row in rows) for i in range(3)]
        self.assertEqual(list(map(int, figures[2:5])), starts)
        return "".join(row[1] for row in rows)

    def test_a_standby_says_that_it_is_one(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        cluster = {"server": f"http://127.0.0.1:{silent.getsockname()[1]}"}
        config = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "k"}}],
            "clusters": [{"name": "k", "cluster": cluster}],
        }
        self.serve().stop()
        (self.server.folder / "kubeconfig").write_text(json.dumps(config))
        self.server.start(f"--kubeconfig={self.server.folder}/kubeconfig")
        self.open("workloads")
        self.shows("this replica is a standby", "#notice")

    def test_the_map_agrees_with_rackmap(self):
        self.serve().load_example()
        for by in ("use", "gang", "health"):
            self.assert_map_agrees(by)
        self.server.run("delete", "job", "finetune", "-n", "ml")
        self.server.run("drain", "gb-r02-n18")
        self.assert_map_agrees("use")

    def test_reserved_and_spare_hosts_are_marked(self):
        rack = {"label": RACK, "alias": "rack", "spares": 1, "sparePolicy": "Hold"}
        topology = {"name": "racks", "levels": [rack, {"label": "kubernetes.io/hostname"}]}
        self.serve(profile="backfill", topologies=[topology])
        self.server.run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "2"))
        self.server.apply(job("first", 10, activeDeadlineSeconds=3600))
        self.server.apply(job("wide", 34, activeDeadlineSeconds=600))
        self.server.apply(job("long", 2, activeDeadlineSeconds=7200))
        self.assertLessEqual({"~", "r"}, set(self.assert_map_agrees("use")))
        self.click("job/wide")
        self.shows("if job/first keeps its limit")
        self.open("workloads")
        self.click("job/long")
        self.shows("job/wide has reserved the hosts")
        self.shows("its limit is at most")

    def test_pointing_at_a_host_highlights_its_gang_also_by_keyboard(self):
        self.serve().load_example()
        self.open("racks")
        selector = ".host[aria-label*='job/finetune']"
        host = until(lambda: self.browser.find_elements(By.CSS_SELECTOR, selector))[0]
        ActionChains(self.browser).move_to_element(host).perform()
        self.assertEqual(len(texts(self.browser, ".hosts .pointed")), 16)
        self.browser.find_element(By.LINK_TEXT, "health").send_keys(Keys.TAB)
        self.press(Keys.ARROW_DOWN, Keys.ARROW_RIGHT)
        self.shows("gb-r02-n02: 4 of 4 GPUs in use", "#pointed")
        self.press(Keys.ENTER)
        self.shows("gb-r02-n[01-", ".facts")

    def test_a_cordoned_rack_shows_the_jobs_that_still_run(self):
        self.serve().run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "1"))
        self.server.apply(job("train", 17))
        self.server.run("cordon", "rack/nvl-00000")
        self.assertEqual(self.assert_map_agrees("gang"), 17 * "a" + "-")
        self.assertEqual(texts(self.browser, ".figures dd")[0], "68 of 68")
        self.assertEqual(len(texts(self.browser, ".hosts .unhealthy")), 17)
        self.server.run("delete", "job", "train", "-n", "ml")
        until(lambda: texts(self.browser, ".figures dd")[0] == "0 of 0")

    def test_a_shared_host_names_all_its_jobs(self):
        self.serve().run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "1"))
        self.server.apply(*(job(name, 1, gpus=1) for name in "abcd"))
        self.open("racks")
        selector = ".host[aria-label*='held by job/a, job/b, job/c, job/d']"
        until(lambda: self.browser.find_elements(By.CSS_SELECTOR, selector))

    def test_the_search_and_the_links_keep_the_flavor(self):
        cluster = tessera("generate", "cluster", "--racks", "2", "--queues", "1")
        self.serve().run("apply", "-f", "-", text=cluster)
        head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "ResourceFlavor"}
        for name, rack in (("a", "nvl-00000"), ("b", "nvl-00001")):
            spec = {"nodeLabels": {RACK: rack}, "topologyName": "nvl"}
            self.server.apply(head | {"metadata": {"name": name}, "spec": spec})
        self.server.run("cordon", "gb-r00001-n03")
        self.open("racks?flavor=b&unhealthy=true")
        self.click("nvl-00001")
        until(lambda: "flavor=b&search=gb-r00001-n03" in self.browser.current_url)
        self.open("racks?flavor=b")
        until(lambda: texts(self.browser, ".rack > :first-child") == ["nvl-00001"])
        self.browser.find_element(By.CSS_SELECTOR, "[type=search]").send_keys("r00001")
        until(lambda: "flavor=b&search=r00001" in self.browser.current_url)

    def test_a_queue_has_its_own_counts_and_can_be_searched_for(self):
        cluster = tessera("generate", "cluster", "--racks", "2", "--queues", "2")
        self.serve().run("apply", "-f", "-", text=cluster)
        teams = [
            each for each in map(json.loads, cluster.splitlines()) if "ClusterQueue" in each["kind"]
        ]
        head = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "LocalQueue"}
        for name, team in zip(("one", "two"), teams, strict=True):
            spec = {"clusterQueue": team["metadata"]["name"]}
            self.server.apply(head | {"metadata": {"name": name, "namespace": "ml"}, "spec": spec})
            self.server.apply(job(f"{name}-runs", 18, name))
        self.server.apply(job("one-waits", 18, "one"), job("two-waits", 18, "two"))
        first = teams[0]["metadata"]["name"]
        self.open(f"workloads?queue={first}")
        self.click("Waits 1")
        until(lambda: texts(self.browser, "td a") == ["job/one-waits"])
        self.open(f"workloads?search={first}")
        until(lambda: texts(self.browser, "td a") == ["job/one-waits", "job/one-runs"])

    def test_a_large_cluster_opens_at_block_level(self):
        self.serve().run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "160"))
        self.open("racks")
        until(lambda: len(texts(self.browser, ".tile")) == 20)
        self.browser.find_elements(By.CLASS_NAME, "tile")[3].click()
        until(lambda: len(texts(self.browser, ".rack")) == 8)
        self.shows("zone-0003", "h1")

    def test_blocks_can_be_ordered_by_free_gpus(self):
        self.serve().run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "160"))
        self.server.apply(job("busy", 2))
        self.open("racks")
        until(lambda: texts(self.browser, ".tile b")[:1] == ["zone-0000"])
        self.click("free")
        until(lambda: texts(self.browser, ".tile b")[-1:] == ["zone-0000"])

    def test_a_submitted_job_appears_and_can_be_found_and_sorted(self):
        self.serve().load_example()
        self.open("workloads")
        self.shows("1 to 6 of 6")
        self.server.apply(job("fresh", 1))
        self.shows("job/fresh", "td")
        self.click("GPUs")
        self.click("GPUs ↑")
        until(lambda: texts(self.browser, "td a")[0] == "jobset/pretrain")
        self.browser.find_element(By.CSS_SELECTOR, "[type=search]").send_keys("fre ml")
        until(lambda: texts(self.browser, "td a") == ["job/fresh"])
        self.browser.refresh()
        until(lambda: texts(self.browser, "td a") == ["job/fresh"])

    def test_a_waiting_job_shows_its_reason(self):
        self.serve().load_example()
        told = json.loads(self.server.run("explain", "job/sweep", "-o", "json", "--exit-zero"))
        self.open("workloads")
        self.click("job/sweep")
        self.shows(told["reason"], ".facts dd")
        self.shows(told["blockedBy"][0]["origin"], "li a")
        self.shows(f"It would start if {told['remedies'][0]['subject']} finishes.", "p")
        self.shows("The start time is unknown", "p")
        level = told["levels"][0]
        figures = [str(level[key]) for key in ("need", "have", "short")]
        self.assertEqual(texts(self.browser, "td")[2:5], figures)

    def test_the_first_view_leads_to_waiting_work_broken_hosts_and_one_rack(self):
        self.serve().load_example()
        self.open("racks")
        until(lambda: texts(self.browser, ".figures a") == ["4", "2"])
        self.click("4")
        broken = ["gb-r03-n05", "gb-r03-n12", "gb-r04-n10", "gb-r04-n18"]
        until(lambda: texts(self.browser, "td:first-child") == broken)
        self.browser.find_element(By.CSS_SELECTOR, "[type=search]").send_keys("r02-n03")
        until(lambda: texts(self.browser, ".rack > :first-child") == ["nvl-2"])

    def test_a_placed_workload_shows_its_racks_pods_and_yaml(self):
        self.serve().load_example()
        self.open("workloads")
        self.click("jobset/pretrain")
        self.shows("YAML", "summary")
        for each in self.browser.find_elements(By.TAG_NAME, "summary"):
            each.click()
        until(lambda: texts(self.browser, "details li") == ["nvl-1", "nvl-4"])
        until(lambda: len(texts(self.browser, "details tbody tr")) == 32)
        self.shows('kind: "Workload"', "pre")
        shown = self.browser.find_element(By.TAG_NAME, "pre").text
        self.assertIn("1 object is valid", tessera("validate", "-f", "-", text=shown))

    def test_queues_show_use_borrowing_and_waiting_work(self):
        cluster = tessera("generate", "cluster", "--racks", "2", "--queues", "2")
        self.serve().run("apply", "-f", "-", text=cluster)
        queue = next(
            each for each in map(json.loads, cluster.splitlines()) if each["kind"] == "LocalQueue"
        )
        jobs = [
            job(name, size, queue["metadata"]["name"])
            for name, size in (("a", 18), ("b", 2), ("c", 18))
        ]
        for each in jobs:
            each["metadata"]["namespace"] = queue["metadata"].get("namespace", "default")
            self.server.apply(each)
        self.open("queues")
        self.shows("1 for quota", "td")
        cohort, first = texts(self.browser, "td")[:10], texts(self.browser, "td")[10:20]
        self.assertEqual(cohort[1:7], ["Cohort", "144", "80", "", "0", "2"])
        self.assertEqual(first[1:7] + first[8:9], ["ClusterQueue", "72", "80", "", "8", "2", "72"])
        self.assertTrue(texts(self.browser, "canvas[width]"))

    def test_the_page_says_who_is_next_and_who_has_the_racks(self):
        cluster = tessera("generate", "cluster", "--racks", "2", "--queues", "2")
        self.serve().run("apply", "-f", "-", text=cluster)
        for name, size, team in zip("abcde", (18, 10, 18, 17, 8), (0, 1, 0, 0, 1), strict=True):
            made = job(name, size, f"team-{team}", activeDeadlineSeconds=259200)
            made["metadata"]["namespace"] = "default"
            made["metadata"]["creationTimestamp"] = f"2026-01-01T00:00:{ord(name) - 90:02}Z"
            self.server.apply(made)
        self.open("racks")
        self.shows("team-0 18 hosts", ".legend li")
        self.shows("team-1 18 hosts", ".legend li")
        self.open("workloads")
        until(lambda: texts(self.browser, "td:first-child") == ["1 of 2", "2 of 2", "", "", ""])
        self.assertEqual(texts(self.browser, "td a")[:2], ["job/c", "job/d"])
        self.click("job/c")
        self.shows("3 days", ".facts dd")
        objects = map(json.loads, cluster.splitlines())
        node = next(each for each in objects if each["metadata"]["name"] == "gb-r00001-n00")
        node["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
        self.server.apply(node)
        self.open("racks")
        self.shows("job/b is damaged", "p")
        self.assertEqual(len(texts(self.browser, ".hosts .damaged")), 10)

    def test_the_hosts_that_a_recovering_gang_has_reserved_have_stripes(self):
        profile = {"name": "long", "extends": "long-jobs", "replacement": {"protectedGpus": 8}}
        self.serve(profile="long", profiles=[profile])
        self.server.run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "2"))
        self.server.apply(job("a", 10, activeDeadlineSeconds=3600))
        self.server.apply(job("b", 18, activeDeadlineSeconds=600))
        self.server.run("delete", "node", "gb-r00001-n00")
        self.open("racks")
        self.shows("job/b is recovering", "p")
        self.assertEqual(len(texts(self.browser, ".hosts .recovering")), 8)

    def test_markup_in_names_stays_text(self):
        markup = "<img src=x onerror=alert(1)>"
        rack = {"label": RACK, "alias": "rack"}
        topology = {"name": "racks", "levels": [rack, {"label": "kubernetes.io/hostname"}]}
        self.serve(topologies=[topology])
        self.server.run("apply", "-f", "-", text=tessera("generate", "cluster", "--racks", "1"))
        workload = {
            "apiVersion": "kueue.x-k8s.io/v1beta2",
            "kind": "Workload",
            "metadata": {
                "name": "odd",
                "ownerReferences": [
                    {
                        "apiVersion": "example.com/v1",
                        "kind": "Thing",
                        "name": markup,
                        "uid": "1",
                        "controller": True,
                    }
                ],
            },
            "spec": {
                "podSets": [
                    {"name": "main", "count": 1, "template": job("x", 1)["spec"]["template"]}
                ]
            },
        }
        self.server.apply(workload)
        for view in (
            "racks?by=gang",
            "workloads",
            "workload?workload=default/odd",
            f"workload?workload={markup}",
        ):
            self.open(view)
            self.shows(markup)
            self.assertEqual(texts(self.browser, "main img"), [])

    def test_it_asks_for_a_token(self):
        self.serve(tokens=True).load_example()
        self.open("racks")
        self.shows("needs a token", "#trouble")
        self.press("wröng", Keys.ENTER)
        self.shows("does not know this token", "#trouble")
        self.assertEqual(texts(self.browser, ".rack"), [])
        self.press(self.server.viewer, Keys.ENTER)
        self.shows("nvl-1", ".rack")
        self.assertNotIn(self.server.viewer, self.browser.current_url)

    def test_it_says_when_the_server_is_unreachable_and_recovers(self):
        self.serve().load_example()
        self.open("workloads")
        self.shows("Live", "#status")
        self.server.stop()
        self.shows("cannot be reached", "#trouble")
        self.server.start()
        self.server.apply(job("later", 1))
        self.shows("job/later", "td")
        self.assertEqual(texts(self.browser, "#trouble"), [""])
