// SPDX-License-Identifier: Apache-2.0
// Any bytes as an object that an API server sends. Its trimmed copy is JSON again, and the requests
// about it can be made.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "server/kubernetes/reading/gang_record.h"
#include "server/kubernetes/reading/job.h"
#include "server/kubernetes/reading/trim.h"
#include "server/objects/canonical_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace kubernetes = tessera::kubernetes;
  namespace live = tessera::live;
  tessera::reader::Document document, copy;
  if (!live::read_shallow({reinterpret_cast<const char*>(data), size}, document)) return 0;
  const tessera::reader::Value object = document.root();
  const auto check = [&](const live::Manifest& made) {
    const live::Body& body = made.body;
    if (!live::read_shallow(
            R"({"metadata":{"name":"")" + body.metadata + "}" + body.spec + body.status + "}",
            copy))
      std::abort();
  };
  check(trimmed_pod(kubernetes::pod_of({}, object, "tessera"), object, {"true"}));
  tessera::core::WorkloadState gang;
  gang.workload = std::make_shared<tessera::core::Workload>();
  adoption_of(kubernetes::record_of(object), gang);
  kubernetes::as_workload(object);
  for (const live::ApiKind* kind : live::api_kinds()) {
    if (kind->kind != object["kind"].text()) continue;
    const kubernetes::Resource resource{kind->group, "v1", kind->kind, kind->plural, kind};
    check(trimmed(resource, object, {}));
    const kubernetes::Job job =
        job_of(resource, {}, object, "tessera", kubernetes::KueueState::kReplaced);
    if (!job.text.empty()) (void)resume_request(job, *gang.workload, "tessera");
  }
  return 0;
}
