// SPDX-License-Identifier: Apache-2.0
// The names of the resources that stand for device sets. A device set is a DeviceClass together
// with the selectors of a request (docs/internals/devices.md). Quota never counts these resources.
#pragma once

#include <string>

#include "topology/nodes/amounts.h"

namespace tessera::topology {

inline constexpr std::string_view kDevicePrefix = "devices.tessera.dev/";
/// The name of a feature that a node declares follows this prefix in a label of its record.
inline constexpr std::string_view kFeaturePrefix = "devices.tessera.dev/feature.";
/// The record of a node has this label while allocated devices use the counters of a free one.
inline constexpr std::string_view kCountersInUseLabel = "devices.tessera.dev/counters.in-use";
/// A node offers this amount of whole_set_resource(), less 1 for each tainted device. A request for
/// all devices takes this amount, and any other request takes 1 for each device.
inline constexpr std::int64_t kWholeSet = 1'000'000;

/// A device counts as so many of fraction_resource(). The pods that share a claim request equal
/// parts of that.
inline constexpr std::int64_t kPartsOfDevice = 1'000'000;

inline bool is_device_set(Symbol resource) { return resource.view().starts_with(kDevicePrefix); }
bool is_whole_set(Symbol resource);

/// `selectors` is their hash, or 0 if there are none. Symbols are never freed, so a class has only
/// a million names, and two sets can get the same one.
Symbol device_set_resource(std::string_view device_class, std::uint64_t selectors);
Symbol whole_set_resource(Symbol set);
Symbol fraction_resource(Symbol set);
/// This is the sum of a node's shared counters, or of the capacities of its shared devices, that
/// have this name.
Symbol counter_resource(std::string_view driver, std::string_view name);

/// Returns a text such as "selected devices of class rdma.example.com" for a device set, and the
/// name of any other resource.
std::string resource_phrase(Symbol resource);

/// Tessera's record of a node has this label if only resource claims can get the resource there.
/// It is never written to a Node or a pod.
std::string no_plugin_label(std::string resource);
/// Returns the resource of such a label, or an empty text for any other label.
std::string resource_without_plugin(std::string_view label);

}  // namespace tessera::topology
