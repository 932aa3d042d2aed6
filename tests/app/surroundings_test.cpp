// SPDX-License-Identifier: Apache-2.0
// Typical mistakes around a command: its environment, its namespace, and files of another form.
#include <gmock/gmock.h>

#include "tests/app/daemon/running_server.h"
#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test::surroundings_test {
namespace {

using testing::HasSubstr;
using testing::Not;

struct SlurmSite : testing::Test {
  /// `variable` is written as NAME=VALUE.
  Answer options(const std::string& script, const std::string& variable = "UNUSED=1") const {
    return execute({"/usr/bin/env", variable, TESSERA_BINARY, "schedule", "-C", scratch.path(""),
                    "-f", jobs.file("train.sh", "#!/bin/bash\n" + script), "-o", "slurm"});
  }

  const Scratch scratch, jobs;
  const std::string conf =
      scratch.file("slurm.conf",
                   "NodeName=a[1-4],b[1-4] CPUs=8 Gres=gpu:4\n"
                   "PartitionName=old Nodes=a[1-4] Default=YES\nPartitionName=new Nodes=b[1-4]\n");
};

TEST_F(SlurmSite, VariablesOverrideTheScript) {
  const std::string script = "#SBATCH --nodes=2 --partition=old\n";
  EXPECT_THAT(options(script, "SBATCH_ACCOUNT=lab").out, HasSubstr("--nodelist=a[1-2]"));
  EXPECT_THAT(options(script, "SBATCH_PARTITION=new").out,
              HasSubstr("--partition=new --nodes=2 --nodelist=b[1-2]"));
  EXPECT_EQ(options(script, "SBATCH_RESERVATION=night").out, "--job-name=train.sh\n");
  EXPECT_EQ(options(script, "SBATCH_GPUS_PER_NODE=8").out, "");
}

TEST_F(SlurmSite, AWrongVariableIsNamedInPlaceOfALine) {
  const std::string script = "#SBATCH --nodes=2 --time=5 --partition=old\n";
  for (const std::string name :
       {"SBATCH_TIMELIMIT", "SBATCH_PARTITION", "SBATCH_MEM_PER_NODE", "SBATCH_EXCLUSIVE"}) {
    const std::string errors = options(script, name + "=wrong").err;
    EXPECT_THAT(errors, HasSubstr(name + ": Invalid value: \"wrong\""));
    EXPECT_THAT(errors, Not(HasSubstr("train.sh:1")));
  }
  const std::string errors = options("#SBATCH --time=wrong\n", "SBATCH_PARTITION=new").err;
  EXPECT_THAT(errors, HasSubstr("train.sh:2"));
  EXPECT_THAT(errors, HasSubstr("--time: Invalid value"));
}

TEST_F(SlurmSite, NoNodesAreNamedAfterAnErrorInTheInput) {
  scratch.file("jobs.json", R"({"jobs": [{"job_id": 1, "nod)");
  const Answer answer = options("#SBATCH --nodes=2\n");
  EXPECT_EQ(answer.exit, 3);
  EXPECT_EQ(answer.out, "");
}

TEST_F(SlurmSite, AWrongScriptIsToldItsFault) {
  EXPECT_THAT(options("set -eu\n#SBATCH --nodes=2\n").err, HasSubstr("before the first command"));
  EXPECT_THAT(options("#SBATCH --nodes=$N\n").err, HasSubstr("--nodes"));
}

TEST_F(SlurmSite, AHistoryOfAnotherFormIsToldWhatWorks) {
  const auto errors = [&](const std::string& name, const std::string& text) {
    return tessera({"simulate", "-C", conf, "--trace", jobs.file(name, text)}).err;
  };
  const std::string head = "JobID|Submit|Start|End|NNodes|AllocTRES\n",
                    row = "1|1767225600|1767225600|1767229200|1|cpu=8,";
  EXPECT_THAT(errors("a.txt", head + row + "node=1\n"), HasSubstr("AccountingStorageTRES"));
  EXPECT_THAT(errors("a.txt", head + row + "gres/gpu=4\n"), Not(HasSubstr("AccountingStorage")));
  EXPECT_THAT(errors("a.txt", "JobID Start End\n1 2 3\n"), HasSubstr("sacct -"));
  EXPECT_THAT(errors("a.json", R"({"jobs": [{"job_id": 7, "time": {}}]})"), HasSubstr("sacct -"));
  EXPECT_THAT(errors("a.yaml", "classes: []\n"), HasSubstr("--mix"));
}

TEST(NamespaceFlag, SuppliesTheNamespaceOfAManifestWithoutOne) {
  const std::string job = R"({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "a"},
    "spec": {"template": {"spec": {"containers": [{"name": "m"}]}}}})";
  EXPECT_THAT((TreeScene{{1}, job}.run({"schedule", "-n", "ml"}).out), HasSubstr("\nml "));
  EXPECT_EQ((TreeScene{{1}, job}.run({"explain", "a", "-n", "ml"}).exit), 0);
  EXPECT_THAT((TreeScene{{1}, indexed_job("lab/a", 1)}.run({"schedule", "-n", "ml"}).err),
              HasSubstr("no workload of -f is in the namespace ml"));
}

TEST(MisspelledLevel, IsNamedAlthoughTheInputHasNoFlavor) {
  const Scratch scratch;
  const std::string cluster =
      scratch.file("cluster.jsonl",
                   rack_nodes(2) + R"({"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Topology",
        "metadata": {"name": "t"}, "spec": {"levels": [{"nodeLabel": "rak"}]}})");
  EXPECT_THAT(tessera({"validate", "-C", cluster}).err, HasSubstr("has the label rak"));
  EXPECT_THAT(tessera({"schedule", "-C", cluster, "-f", "-"}, indexed_job("a", 1)).out,
              HasSubstr("has the label rak"));
}

TEST(ProvisioningConfig, IsCheckedInFiles) {
  const std::string valid = read_file(source_file("examples/autoscaling/queues.yaml"));
  const Answer answer = tessera({"validate", "-f", "-"}, valid);
  EXPECT_EQ(answer.exit, 0);
  EXPECT_THAT(answer.err, Not(HasSubstr("ProvisioningRequestConfig")));
  const std::string wrong = R"({"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "AdmissionCheck",
    "metadata": {"name": "c"}, "spec": {"parameters": {"kind": "ProvisioningRequestConfig", "name": "poool"}}}
    {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "ProvisioningRequestConfig",
    "metadata": {"name": "pool"}, "spec": {"provisioningClasName": "a"}})";
  EXPECT_THAT(tessera({"validate", "-C", "-"}, wrong).err,
              testing::AllOf(HasSubstr("(did you mean \"pool\"?)"), HasSubstr("ClasName")));
}

TEST(StartTime, IsShownOnlyIfLimitsGiveIt) {
  RunningServer server("",
                       "profiles: [{name: p, extends: backfill, backfill: {largeGpus: 1}}]\n"
                       "profileRules: [{profile: p}]\n");
  ASSERT_TRUE(server.start()) << server.log;
  const auto apply = [&](const std::string& name, int seconds) {
    api::Json job = api::json_of(rack_job(name, 4));
    if (seconds > 0) job["spec"]["activeDeadlineSeconds"] = seconds;
    ASSERT_EQ(server.run({"apply", "-f", "-"}, job.dump()).exit, 0);
  };
  ASSERT_EQ(server.run({"apply", "-f", "-"}, rack_nodes(8)).exit, 0);
  apply("endless", 0);
  apply("limited", 7200);
  apply("next", 60);
  EXPECT_THAT(server.run({"explain", "next"}).out,
              testing::ContainsRegex("It fits at .*, if job/limited keeps its limit"));
  EXPECT_THAT(server.run({"get", "workloads", "-o", "wide"}).out, HasSubstr(" unknown"));
  EXPECT_EQ(server.get("/-/workloads")["items"][0]["startBasis"], "Guess");
}

}  // namespace
}  // namespace tessera::app_test::surroundings_test
