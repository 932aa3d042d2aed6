// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <functional>
#include <map>
#include <set>

#include "ingest/slurm/node_records.h"
#include "tests/ingest/load/loading.h"
#include "topology/text/hostlist.h"
#include "topology/text/wording.h"

namespace tessera::test {
namespace {

namespace slurm = ingest::slurm;
using testing::HasSubstr;
using Texts = std::vector<std::string>;

/// The files are called "a", "b", ...
ingest::Loaded load_files(const Texts& files) {
  const config::Settings settings;
  ingest::Loader loader(settings);
  char name = 'a';
  for (const std::string& text : files) {
    text.starts_with("tests/")
        ? loader.read_path(text, ingest::Role::kRequest)
        : loader.read_text(text, std::string(1, name++), ingest::Role::kRequest);
  }
  return loader.finish();
}

std::string said(const ingest::Loaded& loaded) {
  std::string all = texts(loaded.errors) + texts(loaded.warnings);
  for (const core::Workload& each : loaded.inventory.workloads)
    all += texts(each.invalid) + joined(each.not_honoured) + each.held_by;
  return all;
}

/// "n[1-2] what; n3 other"
std::string by_hosts(const ingest::Loaded& loaded,
                     const std::function<std::string(const topology::NodeRecord&)>& describe) {
  std::map<std::string, Texts> hosts;
  for (const topology::NodeRecord& node : loaded.inventory.nodes)
    hosts[describe(node)].push_back(node.name.str());
  hosts.erase("");
  std::set<std::string> parts;
  for (const auto& [what, names] : hosts) parts.insert(output::fold_hosts(names) + " " + what);
  return joined(parts, "; ");
}

/// cpus/megabytes/GPUs
std::string amounts_text(const topology::Amounts& of) {
  return std::to_string(of.get(topology::cpu_resource()) / 1000) + "/" +
         std::to_string(of.get(slurm::memory_resource()) >> 20) + "/" +
         std::to_string(of.get(topology::gpu_resource()));
}

std::string free_text(const ingest::Loaded& loaded) {
  return by_hosts(loaded, [&](const topology::NodeRecord& node) {
    topology::Amounts free = node.allocatable;
    for (const core::PodRecord& pod : loaded.inventory.pods) {
      if (pod.node == node.name) free.subtract(pod.request);
    }
    return !node.ready ? "down" : node.unschedulable ? "drained" : amounts_text(free);
  });
}

std::string domains_text(const ingest::Loaded& loaded) {
  Texts all;
  for (const topology::TopologySpec& spec : loaded.inventory.topologies) {
    Texts aliases;
    for (std::size_t i = 0; i + 1 < spec.levels.size(); ++i)
      aliases.push_back(spec.levels[i].alias);
    all.push_back(spec.name + "(" + joined(aliases, ">") + ") " +
                  by_hosts(loaded, [&](const topology::NodeRecord& node) {
                    Texts path;
                    for (std::size_t i = 0; i < aliases.size() && spec.first_missing(node) < 0; ++i)
                      path.push_back(spec.value(node, i)->str());
                    return joined(path, "/");
                  }));
  }
  return joined(all, " | ");
}

struct SlurmCase {
  const char* name;
  Texts files;
  std::string wanted, message = {};  // no message: nothing is said
};

void expect_cases(const std::vector<SlurmCase>& cases,
                  const std::function<std::string(const ingest::Loaded&)>& show) {
  for (const SlurmCase& each : cases) {
    const ingest::Loaded loaded = load_files(each.files);
    EXPECT_EQ(show(loaded), each.wanted) << each.name;
    EXPECT_TRUE(each.message.empty() ? said(loaded).empty()
                                     : said(loaded).find(each.message) != std::string::npos)
        << each.name << ": " << said(loaded);
  }
}

const std::string kTwoBlocks = "BlockName=a Nodes=n[1-2]\nBlockName=b Nodes=n[3-4]\n",
                  kAsRacks = "block(rack) n[1-2] a; n[3-4] b";
const std::string kTwoLeaves = "SwitchName=l1 Nodes=n[1-2]\nSwitchName=l2 Nodes=n[3-4]\n";
const std::string kKubernetesNode =
    "{apiVersion: v1, kind: Node, status: {allocatable: {pods: 9}}, metadata: {name: k, ";

// clang-format off
const std::vector<SlurmCase> kTopologyCases = {
    {"blocks", {kTwoBlocks}, kAsRacks},
    {"case, comments, CRLF, joined lines", {"\xEF\xBB\xBF# a=nvl-1 \xE4\r\nblockname = a \\\r\n NODES=n1,\\\r\nn2 # two\r\nBlockName=b Nodes=\"n[3-4]\""}, kAsRacks},
    {"C139: the same file twice", {kTwoBlocks, kTwoBlocks}, kAsRacks},
    {"an empty block keeps its place", {"BlockName=e\n" + kTwoBlocks + "BlockSizes=2,4"}, "block(agg1>rack) n[1-2] agg1-0/a; n[3-4] agg1-1/b"},
    {"sizes from the first block", {kTwoBlocks + "BlockName=c Nodes=n5"}, "block(agg1>rack) n5 agg1-1/c; n[1-2] agg1-0/a; n[3-4] agg1-0/b"},
    {"C159: sizes are nodes", {"- {topology: t, block: {block_sizes: [18, 72], blocks: [{block: a, nodes: n1}]}}"}, "t(agg2>rack) n1 agg2-0/a"},
    {"no power of two", {kTwoBlocks + "BlockSizes=2,6"}, kAsRacks, "a:3: BlockSizes: Invalid value: \"2,6\""},
    {"a node in two blocks", {"BlockName=a Nodes=n[1-2]\nBlockName=b Nodes=n[2-4]"}, kAsRacks, "a:2: Duplicate value: n2 is in block b and in a (a:1)"},
    {"a name twice", {kTwoBlocks + "BlockName=a Nodes=n5"}, kAsRacks, "a:1 has this name too"},
    {"a misspelt key", {kTwoBlocks + "BlockName=c Node=n5"}, kAsRacks, "did you mean \"Nodes\""},
    {"a misspelt line", {kTwoBlocks + "BlokName=c Nodes=n5"}, kAsRacks, "did you mean \"BlockName\""},
    {"C157: a broken list", {kTwoBlocks + "BlockName=c Nodes=n[9-5]\nBlockSizes=2"}, kAsRacks, "runs backwards at character"},
    {"too many hosts", {kTwoBlocks + "BlockName=c Nodes=n[1-9999]x[1-9999]\nBlockSizes=2"}, kAsRacks, "more than 1000000 hosts"},
    {"C165: nodes outside", {kTwoBlocks, "PartitionName=p Nodes=n[1-6]"}, kAsRacks + " | flat() ", "2 nodes are in no topology"},
    {"yaml wins", {kTwoBlocks, "- {topology: f, flat: true}", "NodeName=n1"}, "f() ", "topology.yaml goes before it"},
    {"two kinds", {"- {topology: f, flat: true, tree: {switches: []}}"}, "", "one of tree, block"},
    {"plugin flat", {kTwoBlocks, "TopologyPlugin=topology/flat\nNodeName=n1"}, "flat() ", "has no effect"},
    {"dynamic nodes", {kTwoBlocks, "NodeName=n[1-3]\nNodeName=n[4-5] Topology=default:a"}, "block(rack) n3 b; n[1-2,4-5] a"},
    {"ring", {"RingName=r Nodes=n[1-2]"}, "ring(ring) n[1-2] r", "shape there is not honoured"},
    {"torus", {"- {topology: t, torus3d: {toruses: [{name: p, regions: [{nodes: n1}, {nodes: n2}]}]}}"}, "t(torus) n[1-2] p", "not honoured"},
    {"unequal depth", {kTwoLeaves + "SwitchName=s Switches=l1\nSwitchName=c Switches=s,l2"}, "tree(core>spine>leaf) n[1-2] c/s/l1; n[3-4] c/l2/l2"},
    {"fat tree", {kTwoLeaves + "SwitchName=s Switches=l[1-2]\nSwitchName=t Switches=l2,l1"}, "tree(spine>leaf) n[1-2] s/l1; n[3-4] s/l2", "count as one: t as s"},
    {"two ways up", {kTwoLeaves + "SwitchName=s Switches=l1\nSwitchName=t Switches=l[1-2]"}, "tree(spine>leaf) n[1-2] s/l1; n[3-4] t/l2", "s/l1 (line 3) and t/l1 (line 4)"},
    {"a circle", {kTwoLeaves + "SwitchName=s Switches=t,l1\nSwitchName=t Switches=s,l2"}, "tree(spine>leaf) n[1-2] s/l1; n[3-4] t/l2", "circle give no level: s > t, t > s"},
    {"a loose link", {kTwoLeaves + "SwitchName=s Switches=l[1-3]"}, "tree(spine>leaf) n[1-2] s/l1; n[3-4] s/l2", "no level: s > l3"},
    {"scontrol", {"tests/data/slurm-22.05/topology.txt"}, "tree(spine>leaf) n[01-04] top/s1; n[05-08] top/s2"},
    {"racks below switches", {kTwoBlocks, kTwoLeaves + "SwitchName=s Switches=l[1-2]"}, "block(block>rack) n[1-2] s/a; n[3-4] s/b"},
    {"a rack under two blocks", {kTwoBlocks, "SwitchName=s Nodes=n[1-3]\nSwitchName=t Nodes=n4"}, kAsRacks, "s/b/n3 and t/b/n4"},
    {"topograph's graph, new and old", {R"({"instances": [{"id": "i1", "network_layers": ["s"], "labels": {"accelerator.topograph.run/domain": "a"}},
        {"id": "i2", "network_layers": ["s"], "attributes": {"nvlink": "b"}}]})"}, "topograph(block>rack) i1 s/a; i2 s/b"},
    {"topograph's ids", {R"({"instances": [{"id": "i1", "network_layers": ["l", "s"]}]})", kKubernetesNode + "labels: {kubernetes.io/hostname: h}, annotations: {topograph.run/instance: i1}}}"},
     "topograph-tree(spine>leaf) k s/l"},
    {"Slinky", {"{apiVersion: v1, kind: ConfigMap, data: {topology.conf: BlockName=a}}",
                kKubernetesNode + "labels: {kubernetes.io/hostname: h}, annotations: {topology.slinky.slurm.net/spec: 'default:a'}}}"}, "block(rack) k a"},
};

const std::string kReal = "tests/data/slurm-22.05/";
const std::string kRealFree = "n03 0/48000/0; n04 16/64000/0; n07 down; n08 drained; n[01-02] 13/61000/0; n[05-06] 16/63000/0";
const std::string kFourNodes = "NodeName=n[1-4] CPUs=8 RealMemory=100 Gres=gpu:h100:4\n";
const std::string kMixed = "NodeName=n1 CPUAlloc=2 CPUTot=8\n   Gres=gpu:a:3(S:0,1),gpu:b:1\n   State=MIXED";
const std::string kRunning = R"J({"jobs": [{"job_id": 7, "job_state": ["RUNNING"], "nodes": "n[1-2]", "tres_alloc_str": "cpu=4,mem=20M",
    "gres_detail": ["gpu:h100:3(IDX:0,2-3)", "gpu:1(IDX:0)"], "job_resources": {"nodes": {"allocation": [{"cpus": {"count": 3}}, {"cpus": {"count": 1}}]}}},
    {"job_id": 8, "job_state": "COMPLETED", "nodes": "n3"}]})J";

const std::vector<SlurmCase> kNodeCases = {
    {"scontrol", {kReal + "nodes.txt"}, kRealFree},
    {"scontrol -o", {kReal + "nodes-oneline.txt"}, kRealFree},
    {"sinfo and squeue", {kReal + "sinfo.txt", kReal + "squeue.json", kReal + "slurm.conf"}, kRealFree},
    {"sinfo -Nl", {kReal + "sinfo-long.txt", kReal + "squeue.json", kReal + "slurm.conf"}, kRealFree},
    {"sinfo -O", {kReal + "sinfo-columns.txt", kReal + "slurm.conf"}, kRealFree},
    {"JSON", {kReal + "nodes.json", kReal + "slurm.conf"}, kRealFree},
    {"all at once", {kReal}, kRealFree},
    {"defaults", {"NodeName=DEFAULT Sockets=2 CoresPerSocket=4\nNodeName=DEFAULT ThreadsPerCore=2\nNodeName=n1 State=UNKNOWN\nNodeName=n2 CoreSpecCount=1"}, "n1 16/0/0; n2 14/0/0"},
    {"CpuSpecList takes whole cores", {"NodeName=n1 CPUs=16 CpuSpecList=0-2,2,9\nNodeName=n2 CPUs=16 ThreadsPerCore=2 CpuSpecList=0-2,9"}, "n1 12/0/0; n2 10/0/0"},
    {"scontrol has taken them off", {"NodeName=n1 CPUEfctv=14 CPUTot=16 CoreSpecCount=2 CPUSpecList=0-1 State=IDLE"}, "n1 14/0/0"},
    {"a broken CpuSpecList", {"NodeName=n1 CPUs=4 CpuSpecList=3-1"}, "n1 down", "a:1: CpuSpecList"},
    {"text after a bracket", {"NodeName=n[1-2]-ib CPUs=1"}, "n1-ib,n2-ib 1/0/0"},
    {"lone carriage returns", {"# site\rNodeName=n1 CPUs=1\rNodeName=n2 CPUs=x\r"}, "n1 1/0/0; n2 down", "a:3: CPUs"},
    {"a lower bound of sinfo", {kFourNodes, "STATE CPUS NODELIST\nidle 2+ n[1-5]"}, "n5 2/0/0; n[1-4] 8/100/4"},
    {"slurm.conf and scontrol in one file", {"NodeName=DEFAULT Weight=1\n" + kFourNodes + kMixed + " AllocMem=1 GresUsed=gpu:1"}, "n1 6/99/3; n[2-4] 8/100/4", "no state"},
    {"sinfo behind slurm.conf", {kFourNodes + "STATE NODELIST\nalloc n1"}, "n[1-4] 8/100/4", "a:2: Invalid value: \"STATE\""},
    {"DownNodes", {"DownNodes=n1 Reason=\"no power\"\nDownNodes=n2 State=DRAIN\n" + kFourNodes}, "n1 down; n2 drained; n[3-4] 8/100/4"},
    {"gres.conf", {kFourNodes, "NodeName=n[1-9] Name=gpu File=/dev/nvidia[0-3]"}, "n[1-4] 8/100/4"},
    {"Include", {"Include /etc/more.conf\n" + kFourNodes}, "n[1-4] 8/100/4", "add more.conf with -C"},
    {"GresUsed", {kMixed + " GresUsed=gpu:a:1(IDX:0),gpu:(null):0(IDX:N/A)"}, "n1 6/0/3"},
    {"AllocTRES", {kMixed + " AllocTRES=cpu=2,gres/gpu=2,gres/gpu:a=2"}, "n1 6/0/2"},
    {"GPUs in use are not told", {kMixed + " AllocTRES=cpu=2"}, "n1 6/0/0", "counts as full"},
    {"newer JSON", {R"({"nodes": [{"name": "n1", "state": ["MIXED", "PLANNED"], "cpus": 8, "alloc_cpus": 1, "real_memory": {"set": true, "number": 9},
        "alloc_memory": 2, "gres": "gpu:4", "gres_used": "gpu:1"}, {"name": "n2", "state": ["IDLE", "DRAIN"]}], "errors": []})"}, "n1 7/7/3; n2 drained"},
    {"an error of Slurm", {R"({"jobs": [], "errors": [{"description": "timed out"}]})"}, "", "timed out"},
    {"uneven job, read twice", {kFourNodes, kRunning, kRunning}, "n1 5/90/1; n2 7/90/3; n[3-4] 8/100/4"},
    {"a broken record is not idle", {kFourNodes, "NodeName=n[1-4] CPUAlloc=x State=IDLE"}, "n[1-4] down", "b:1: CPUAlloc"},
    {"a cut column", {"NODES STATE NODELIST\n9 idle n1"}, "n1 down", "is the column cut"},
    {"a summary", {"NODES(A/I/O/T) NODELIST\n1/0/0/1 n1"}, "", "use plain sinfo"},
    {"squeue as text", {"JOBID ST NODELIST(REASON)\n1 R n1"}, "", "squeue --json"},
};

const std::string kSite = "NodeName=DEFAULT CPUs=8 RealMemory=4096\nNodeName=n[1-2] Gres=gpu:h100:4 Features=big,ib\nNodeName=n[3-4] Gres=gpu:4 Features=ib\n"
    "NodeSet=large Feature=big\nPartitionName=all Nodes=ALL Default=YES MaxTime=1-0\nPartitionName=two Nodes=large DefMemPerCPU=5\nPartitionName=off Nodes=n1 State=DOWN\n" + kTwoBlocks;

Texts sbatch(const std::string& options) { return {kSite, "#!/bin/sh\n\n#SBATCH " + options + "\nsrun x\n"}; }

const std::vector<SlurmCase> kJobCases = {
    {"nothing", sbatch("-o 'a b' # -N 9"), "n[1-4] 1 x 1/0/0"},
    {"ways to write", sbatch("-kN2 --ntasks-per-node 3 --cpus-per-t=2 --mem=1G --gres gpu"), "n[1-4] 2 x 6/1024/1"},
    {"the later wins", sbatch("-N 3\n#SBATCH --nodes=2"), "n[1-4] 2 x 1/0/0"},
    {"nodes from tasks", sbatch("-n 4 --ntasks-per-node=2 --gpus-per-task=2 --mem-per-gpu=10 --cpus-per-gpu=2"), "n[1-4] 2 x 8/40/4"},
    {"nodes from GPUs", sbatch("-G h100:8"), "n[1-2] 2 x 1/0/4", "uneven shares"},
    {"exclusive takes all GPUs", sbatch("--exclusive --mem-per-cpu=7"), "n[1-4] 1 x 1/7/4"},
    {"partition", sbatch("-p two -c 2"), "n[1-2] 1 x 2/10/0"},
    {"constraint from left to right", sbatch("-C 'ib|big&big'"), "n[1-2] 1 x 1/0/0"},
    {"constraint in brackets", sbatch("-C 'ib|(big&big)' -x n4"), "n[1-3] 1 x 1/0/0"},
    {"nodelist", sbatch("-w n[3-4]"), "n[3-4] 2 x 1/0/0"},
    {"host list functions", sbatch("-N1 -w n1,blockwith{n3} -x feature{big}"), "n[3-4] 1 x 1/0/0"},
    {"a range", sbatch("-N 2-4"), "n[1-4] 2 x 1/0/0", "more than 2 nodes"},
    {"named", sbatch("-a 1-9 --qos=x --site-plugin=1"), "n[1-4] 1 x 1/0/0", "--array, --qos, --site-plugin"},
    {"behind a command", sbatch("-N2\ndate\n#SBATCH -N3"), "n[1-4] 2 x 1/0/0", "b:5: has no effect"},
    {"only behind a command", {kSite, "#!/bin/sh\ndate\n#SBATCH -N3"}, "n[1-4] 1 x 1/0/0", "b:3: has no effect"},
    {"hetjob", sbatch("-N2\n#SBATCH hetjob\n#SBATCH -N3"), "Invalid", "heterogeneous"},
    {"partition down", sbatch("-p off"), "n1 1 x 1/0/0", "not up"},
    {"C141", sbatch("-N40 --segment=16"), "Invalid", "b:3: SlurmJob slurm/b: --segment: Invalid value: \"16\": must divide"},
    {"too long", sbatch("-t 24:00:01"), "Invalid", "allows 1440 minutes"},
    {"no time", sbatch("-t 1:2-3"), "Invalid", "DAYS-HH"},
    {"misspelt", sbatch("--segmnet=2"), "Invalid", "did you mean \"--segment\""},
    {"no partition", sbatch("-p tow"), "Invalid", "right: all, off, two"},
    {"no feature", sbatch("-C bigg"), "Invalid", "did you mean \"big\""},
    {"no type", sbatch("--gres=gpu:a100:1"), "Invalid", "no node has this type"},
    {"no node", sbatch("-x n[4-6]"), "Invalid", "no node n[5-6]"},
    {"no count", sbatch("--gres=gpu:-1"), "Invalid", "must be an amount"},
    {"no value", sbatch("-N"), "Invalid", "needs a value"},
    {"lone carriage returns", {kSite, "#!/bin/sh\r#SBATCH -N3\rsrun x\r"}, "n[1-4] 3 x 1/0/0"},
    {"GPUs in all and of a node", sbatch("-G 6 --gpus-per-node=2"), "n[1-4] 3 x 1/0/2"},
    {"GPUs in all and of a task", sbatch("-G 4 --gpus-per-task=1 -c 2"), "n[1-4] 1 x 8/0/4"},
    {"GPUs that do not divide", sbatch("-G 5 --gres=gpu:2"), "Invalid", "multiple of the 2 GPUs of each node"},
    {"GPUs against --nodes", sbatch("-N2 -G 6 --gres=gpu:2"), "Invalid", "makes 3 nodes"},
    {"a range and GPUs", sbatch("-N 1-4 -G 12"), "n[1-4] 3 x 1/0/4", "more than 3 nodes"},
    {"a range and tasks", sbatch("-N 1-3 -n 6 --ntasks-per-node=2"), "n[1-4] 3 x 2/0/0"},
    {"a range with a step", sbatch("-N 2-4:2 -G 12"), "n[1-4] 4 x 1/0/3"},
    {"a list of counts", sbatch("-N 4,1,2 -n 24"), "n[1-4] 4 x 6/0/0"},
    {"a range and segments", sbatch("-N 3-4 --segment=2"), "n[1-4] 4 x 1/0/0"},
    {"a range that runs backwards", sbatch("-N 4-2"), "Invalid", "MIN-MAX"},
    {"too few large nodes", {"NodeName=n1 Gres=gpu:8\nNodeName=n[2-4] Gres=gpu:4", "#SBATCH -N 2-4 -G 16"}, "n[1-4] 4 x 1/0/4", "taken to have"},
    {"the partition that holds it", sbatch("-N3 -p off,two,all"), "n[1-4] 3 x 1/0/0", "other partitions than all"},
    {"the first partition that is up", sbatch("-p off,two,all"), "n[1-2] 1 x 1/5/0", "other partitions than two"},
    {"the partition with idle nodes", {kSite, "STATE NODELIST\nalloc n1\nidle n[2-4]", "#SBATCH -N2 -p two,all"}, "n[1-4] 2 x 1/0/0", "than all"},
    {"a wrong one among partitions", sbatch("-p all,tow"), "Invalid", "no such partition"},
};

Texts configured(const std::string& cluster, const std::string& partition, const std::string& options) {
  return {cluster + "\nNodeName=DEFAULT CPUs=16 ThreadsPerCore=2 Gres=gpu:4\nNodeName=n[1-3] RealMemory=1000\nNodeName=n4 RealMemory=500\nPartitionName=p Nodes=ALL " + partition,
          "#SBATCH " + options + "\nsrun x"};
}

const std::string kPartitionJson = R"({"partitions": [{"name": "p", "nodes": {"configured": "n[1-3]"}, "partition": {"state": ["UP"]}, "minimums": {"nodes": 2},
    "defaults": {"job": "DefCpuPerGPU=3", "partition_memory_per_cpu": {"set": true, "number": 5}},
    "maximums": {"nodes": {"set": false, "infinite": true, "number": 0}, "oversubscribe": {"jobs": 1}}}], "errors": []})";

const std::vector<SlurmCase> kSettingCases = {
    {"defaults for GPUs", configured("DefCpuPerGPU=3 DefMemPerGPU=100", "", "-G2"), "n[1-4] 1 x 6/200/2"},
    {"no GPUs", configured("DefCpuPerGPU=3 DefMemPerGPU=100", "", "-N1"), "n[1-4] 1 x 1/0/0"},
    {"the job goes first", configured("DefCpuPerGPU=3 DefMemPerGPU=100", "", "-G2 -c1 --mem-per-cpu=7"), "n[1-4] 1 x 1/7/2"},
    {"the partition goes first", configured("DefCpuPerGPU=3 DefMemPerGPU=100", "DefCpuPerGPU=4 DefMemPerCPU=2", "-G2"), "n[1-4] 1 x 8/16/2"},
    {"settings in a file of their own", {"SlurmctldHost=head\nDefMemPerNode=9", kFourNodes, "#SBATCH -N1"}, "n[1-4] 1 x 1/9/0"},
    {"scontrol's defaults", {kFourNodes, "PartitionName=p\n Nodes=n1 TotalNodes=1\n JobDefaults=DefCpuPerGPU=2,DefMemPerGPU=9", "#SBATCH -G2"}, "n1 1 x 4/18/2"},
    {"partitions as JSON", {kFourNodes, kPartitionJson, "#SBATCH --gres=gpu:2"}, "n[1-3] 2 x 6/30/2"},
    {"other JSON of partitions", {kFourNodes, R"({"partitions": [{"name": "p"}]})", "#SBATCH -N1"}, "n[1-4] 1 x 1/0/0", "scontrol show partitions --json"},
    {"all memory, whole cores", configured("SelectTypeParameters=CR_Core_Memory", "", "-c3"), "n[1-4] 1 x 4/500/0"},
    {"threads", configured("SelectTypeParameters=CR_CPU_Memory DefMemPerCPU=10", "", "-c3"), "n[1-4] 1 x 3/30/0"},
    {"memory only rules nodes out", configured("SelectTypeParameters=CR_CPU", "", "--mem=600"), "n[1-3] 1 x 1/0/0"},
    {"a partition that counts no memory", configured("SelectType=select/cons_tres", "SelectTypeParameters=CR_Core", "--mem=9"), "n[1-4] 1 x 2/0/0"},
    {"below MinNodes", configured("", "MinNodes=3", "-N2"), "Invalid", "at least 3 nodes (MinNodes)"},
    {"MinNodes is the default", configured("", "MinNodes=3", ""), "n[1-4] 3 x 1/0/0"},
    {"MinNodes in a range", configured("", "MinNodes=3", "-N1-3"), "n[1-4] 3 x 1/0/0"},
    {"MaxMemPerNode", configured("MaxMemPerNode=99", "", "--mem-per-cpu=50 -c2"), "Invalid", "at most 99M on a node"},
    {"MaxMemPerNode and all memory", configured("", "MaxMemPerNode=99", "--mem=0"), "Invalid", "MaxMemPerNode"},
    {"the partition's MaxMemPerNode", configured("MaxMemPerNode=99", "MaxMemPerNode=100", "--mem=100"), "n[1-4] 1 x 1/100/0"},
    {"MaxMemPerCPU adds CPUs", configured("MaxMemPerCPU=30", "", "--mem=100"), "n[1-4] 1 x 4/100/0"},
    {"MaxMemPerCPU multiplies CPUs", configured("", "MaxMemPerCPU=30", "--mem-per-cpu=31 -c3"), "n[1-4] 1 x 6/93/0"},
    {"MaxCPUsPerNode", configured("", "MaxCPUsPerNode=4", "-c5"), "Invalid", "at most 4 (MaxCPUsPerNode)"},
    {"MaxCPUsPerNode of several jobs", configured("", "MaxCPUsPerNode=4", "-c4"), "n[1-4] 1 x 4/0/0", "several jobs for MaxCPUsPerNode of partition p"},
    {"named of the cluster", configured("TopologyParam=RouteTree,TopoOptional", "", ""), "n[1-4] 1 x 1/0/0", "a:1: not honoured: TopologyParam=TopoOptional"},
    {"named of a partition", configured("", "AllowAccounts=lab", ""), "n[1-4] 1 x 1/0/0", "a:5: not honoured: AllowAccounts of partition p"},
    {"named of a node", {"NodeName=n1 CPUs=4 RestrictedCoresPerGPU=1", "#SBATCH -N1"}, "n1 1 x 1/0/0", "RestrictedCoresPerGPU"},
    {"harmless", configured("SchedulerType=sched/backfill PreemptMode=OFF MpiDefault=pmix", "AllowGroups=ALL OverSubscribe=NO Hidden=YES", ""), "n[1-4] 1 x 1/0/0"},
    {"a misspelt limit", configured("", "MinNode=2", ""), "n[1-4] 1 x 1/0/0", "did you mean \"MinNodes\""},
    {"a broken default", configured("DefMemPerGPU=much", "", ""), "n[1-4] 1 x 1/0/0", "a:1: DefMemPerGPU: Invalid value"},
};
// clang-format on

TEST(SlurmFiles, GiveTheirTopologies) { expect_cases(kTopologyCases, domains_text); }

// tests/data/slurm-22.05 is what Slurm 22.05.8 printed of one state of a small cluster.
TEST(SlurmFiles, GiveWhatIsFreeOnEachNode) { expect_cases(kNodeCases, free_text); }

std::string job_text(const ingest::Loaded& loaded) {
  const solver::PodSet& pods = loaded.inventory.workloads.at(0).gang.pod_sets.at(0);
  if (!loaded.inventory.workloads[0].invalid.empty()) return "Invalid";
  return by_hosts(loaded, [&](const topology::NodeRecord& node) {
    return test_node(node, pods.filter, {}).cause == topology::FilterCause::kNone
               ? std::to_string(pods.count) + " x " + amounts_text(pods.request)
               : "";
  });
}

TEST(SlurmFiles, GiveWhatAJobTakesOfWhichNodes) { expect_cases(kJobCases, job_text); }

TEST(SlurmSettings, AreHonouredOrNamed) { expect_cases(kSettingCases, job_text); }

TEST(SlurmFiles, SampleTopologyHasItsStatedReading) {
  const ingest::Loaded loaded = load_files({"tests/data/cases/topology.yaml.gz"});
  EXPECT_EQ(said(loaded), "");
  EXPECT_EQ(loaded.inventory.nodes.size(), 69U + 35U);
  EXPECT_THAT(domains_text(loaded),
              HasSubstr("h100-23-[01-05] core/spine2/leaf23 | nvl(agg1>rack) gb-r01-n[01-18] "
                        "agg1-0/rack01; gb-r02-n[01-18] agg1-0/rack02; gb-r03-n[01-16] "
                        "agg1-1/rack03; gb-r04-n[01-09,11-18] agg1-1/rack04"));
  EXPECT_THAT(joined(loaded.notes), HasSubstr("cpu (flat), ib (tree), nvl (block, default)"));
}

TEST(TopographGraph, GivesLevelsUnderTheLabelsOfTopograph) {
  const auto loaded = load_files(
      {R"({"instances": [{"id": "i", "network_layers": ["s"], "attributes": {"nvlink": "a"}}]})"});
  EXPECT_EQ(
      levels_text(loaded.inventory.topologies.at(0)),
      "fabric.topograph.run/tier-0 > accelerator.topograph.run/domain > kubernetes.io/hostname");
}

TEST(SlurmStates, AreReadWithTheirFlags) {
  for (const auto& [wanted, states] : std::map<std::string, std::string>{
           {"idle",
            "idle idle~ idle# idle- plnd IDLE+CLOUD+POWERED_DOWN IDLE+NOT_RESPONDING+POWERING_UP"},
           {"busy", "mix mix- alloc alloc+ comp IDLE+COMPLETING IDLE+BLOCKED"},
           {"drained",
            "drain drng idle$ mix@ idle^ idle% idle! resv maint fail MIXED+DRAIN IDLE+RESERVED"},
           {"down", "down down~ idle* drain* futr inval unk IDLE+NOT_RESPONDING"},
           {"drainedNOVEL", "IDLE+NOVEL"}}) {
    for (const std::string& text : slurm::split(states, " ")) {
      std::string unknown;
      const slurm::NodeState state = slurm::parse_state(text, unknown);
      EXPECT_EQ((state.down                                    ? "down"
                 : state.drained                               ? "drained"
                 : state.load == slurm::NodeState::Load::kIdle ? "idle"
                                                               : "busy") +
                    unknown,
                wanted)
          << text;
    }
  }
}

TEST(SlurmTimes, AreReadInAllSixForms) {
  for (const auto& [text, seconds] : std::map<std::string, int>{{"2", 120},
                                                                {"2:03", 123},
                                                                {"1:02:03", 3723},
                                                                {"1-1", 90'000},
                                                                {"1-1:02", 90'120},
                                                                {"1-01:02:03", 90'123}})
    EXPECT_EQ(slurm::Field().with(text).seconds(), seconds) << text;
}

TEST(DegradedNodes, LoseOnlyWhatIsDrained) {
  const std::string node = " CPUAlloc=0 CPUTot=8 RealMemory=1000 Gres=gpu:4 State=IDLE+DEGRADED";
  const ingest::Loaded loaded = load_files(
      {"NodeName=n1" + node +
           "\n   DrainedTRES=gres/gpu(IDX:0,2-3)(ecc, twice),cpu(IDX:1)(no "
           "reason),mem(CNT:100)(x)\n"
           "NodeName=n2" +
           node + "\n",
       R"({"nodes": [{"name": "n3", "cpus": 8, "real_memory": 1000, "gres": "gpu:4", "state": ["IDLE", "DEGRADED"],
                      "drained_tres": [{"tres_name": "gres/gpu", "index": "1"}]}]})"});
  EXPECT_EQ(free_text(loaded), "n1 7/900/1; n2 drained; n3 8/1000/3");
  EXPECT_THAT(said(loaded), HasSubstr("no job goes to n2"));
}

TEST(DefaultSegmentSize, ThatOfThePartitionGoesFirstAndZeroTurnsItOff) {
  const auto slice = [](const std::string& options) {
    const ingest::Loaded loaded =
        load_files({"DefSegmentSize=2\nNodeName=n[1-8] CPUs=8\nBlockName=a "
                    "Nodes=n[1-4]\nBlockName=b Nodes=n[5-8]\n"
                    "BlockSizes=4\nPartitionName=p Nodes=ALL Default=YES\nPartitionName=q "
                    "Nodes=ALL DefSegmentSize=3\n"
                    "PartitionName=none Nodes=ALL DefSegmentSize=0\n",
                    "#!/bin/sh\n#SBATCH -N 6 " + options + "\n"});
    EXPECT_EQ(texts(loaded.errors) + texts(loaded.warnings), "");
    const auto& layers = loaded.inventory.workloads.at(0).gang.pod_sets[0].topology.layers;
    return layers.empty() ? 0 : layers[0].size;
  };
  EXPECT_EQ(slice("--runtime=oci"), 2);
  EXPECT_EQ(slice("-p q"), 3);
  EXPECT_EQ(slice("-p q --segment=1"), 1);
  EXPECT_EQ(slice("-p none"), 0);
  EXPECT_EQ(slice("--segment=0"), 0);
}

}  // namespace

}  // namespace tessera::test
