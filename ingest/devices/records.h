// SPDX-License-Identifier: Apache-2.0
// The objects of Dynamic Resource Allocation, as ingest/objects/device_objects.h reads them.
#pragma once

#include <algorithm>
#include <tuple>

#include "ingest/devices/selector.h"
#include "topology/nodes/node_filter.h"

namespace tessera::ingest {

inline constexpr std::string_view kGpuDriver = "gpu.nvidia.com",
                                  kChannelDriver = "compute-domain.nvidia.com";
/// The device classes of NVIDIA's driver for ComputeDomains. Its own daemon claims the second.
inline constexpr std::string_view kChannelClass = "compute-domain-default-channel.nvidia.com",
                                  kDaemonClass = "compute-domain-daemon.nvidia.com";
/// A container asks for devices of a class by this prefix and the name of the class.
inline constexpr std::string_view kImplicitPrefix = "deviceclass.resource.kubernetes.io/";

inline bool is_implicit_resource(topology::Symbol resource) {
  return resource.view().starts_with(kImplicitPrefix);
}

/// A node must match one of these.
using NodeTerms = std::vector<topology::NodeSelectorTerm>;

/// This is the name of a class, and DeviceSelector::hash() of a request's selectors.
using DeviceSetKey = std::pair<std::string, std::uint64_t>;

/// The constraints of a claim that concern the same requests.
struct DeviceConstraint {
  struct Part {
    DeviceSetKey set;
    std::int64_t count = 0;  // It is 0 for all devices of the set.
  };

  std::vector<Part> parts;
  std::vector<std::string> matching = {}, distinct = {};  // These are names of attributes.
  std::uint64_t hash = 0;                                 // It is never 0.
};

/// A ResourceClaim or a ResourceClaimTemplate, or the template that a ComputeDomain stands for.
struct ClaimObject {
  enum class Kind : std::uint8_t { kClaim, kComputeDomain, kTemplate };
  /// Kubernetes makes a claim for one pod from a template, or from the requests of its containers.
  enum class Source : std::uint8_t { kUser, kTemplate, kContainers };
  struct Request {
    std::string name = {}, device_class = {};
    std::int64_t count = 0;
    bool takes_all = false;
    DeviceSelector selector = {};
    Counters capacity = {};
    /// With this, it asks for no device, but for one way to meet a constraint on other requests.
    std::shared_ptr<const DeviceConstraint> constraint = {};

    DeviceSetKey set() const {
      return {device_class, constraint ? constraint->hash : selector.hash()};
    }
  };
  struct Allocated {
    std::string request, driver, pool, device;
    Counters shares = {};  // It uses these parts of a shared device.
  };

  Kind kind = Kind::kClaim;
  std::string namespace_name, name;
  std::string compute_domain = {};  // If it is not empty, this claims that ComputeDomain's channel.
  std::vector<Request> requests = {};
  std::vector<std::string> not_honoured = {};  // such as "firstAvailable"
  Source source = Source::kUser;
  std::vector<Allocated> devices = {};
  std::string first_pod = {};  // The devices count for the first pod that they are reserved for.
  std::int64_t nodes = 0;      // This is the numNodes of a ComputeDomain.

  std::optional<NodeTerms> reach = {};  // These nodes can use the allocated devices.
  bool is_of_group = false;             // It is reserved for a PodGroup, and for no single pod.
  bool has_binding_conditions = false;  // Its pod is bound only when a device is ready.

  /// Returns true if no pod frees its devices by ending.
  bool is_held_without_pod() const {
    return first_pod.empty() && (source == Source::kUser || is_of_group);
  }
  /// Returns null for a request that is not counted, such as one with alternatives.
  const Request* request_of(const Allocated& device) const {
    const auto found = std::ranges::find(requests, device.request, &Request::name);
    return found == requests.end() || found->constraint ? nullptr : &*found;
  }
  auto key() const { return std::tie(namespace_name, name, kind, compute_domain); }
};

struct DeviceClassObject {
  std::string name, extended_resource;
  DeviceSelector selector;
};

struct SliceObject {
  std::string node;  // It is empty if several nodes can reach the devices.
  std::string driver, pool;
  std::int64_t generation = 0;
  std::vector<Device> devices = {};
  std::int64_t slices_of_pool = 0;  // It is 0 if the slice does not say.
  Counters counters = {};           // The devices of its pool share these.
};

/// A DeviceTaintRule that keeps new claims away. An empty field matches everything.
struct TaintRuleObject {
  std::string driver, pool, device;
  DeviceSelector selector = {};
};

}  // namespace tessera::ingest
