// SPDX-License-Identifier: Apache-2.0
#include "topology/nodes/device_sets.h"

#include "topology/text/stable_hash.h"

namespace tessera::topology {
namespace {

constexpr std::string_view kNoPlugin = ".no-plugin.tessera.dev", kNoDomain = "resource/";

constexpr std::string_view kWholeSuffix = "_all", kFractionSuffix = "_ppm", kCounters = "counters.";

}  // namespace

bool is_whole_set(Symbol resource) {
  return is_device_set(resource) && resource.view().ends_with(kWholeSuffix);
}

Symbol device_set_resource(std::string_view device_class, std::uint64_t selectors) {
  constexpr std::uint64_t kNames = 999'983;
  constexpr std::size_t kLongestClass = 52;  // The name of a resource has at most 63 characters.
  std::string name = std::string(kDevicePrefix).append(device_class.substr(0, kLongestClass));
  if (device_class.size() > kLongestClass) selectors ^= stable_hash(device_class);
  if (selectors != 0) name.append("_").append(std::to_string(selectors % kNames));
  return Symbol(name);
}

Symbol whole_set_resource(Symbol set) { return Symbol(set.str().append(kWholeSuffix)); }

Symbol fraction_resource(Symbol set) { return Symbol(set.str().append(kFractionSuffix)); }

Symbol counter_resource(std::string_view driver, std::string_view name) {
  return device_set_resource(std::string(kCounters).append(name), stable_hash(driver) | 1U);
}

std::string resource_phrase(Symbol resource) {
  if (!is_device_set(resource)) return resource.str();
  std::string_view name = resource.view().substr(kDevicePrefix.size());
  if (is_whole_set(resource)) name.remove_suffix(kWholeSuffix.size());
  const bool is_fraction = name.ends_with(kFractionSuffix);
  if (is_fraction) name.remove_suffix(kFractionSuffix.size());
  const std::size_t end = name.find('_');
  if (name.starts_with(kCounters))
    return std::string("units of the shared counter ")
        .append(name.substr(0, end).substr(kCounters.size()));
  return std::string(is_fraction ? "millionths of " : "")
      .append(end == std::string_view::npos ? "" : "selected ")
      .append("devices of class ")
      .append(name.substr(0, end));
}

std::string no_plugin_label(std::string resource) {
  if (resource.find('/') == std::string::npos) resource.insert(0, kNoDomain);
  return resource.insert(resource.find('/'), kNoPlugin);
}

std::string resource_without_plugin(std::string_view label) {
  const std::size_t slash = label.find('/');
  if (slash == std::string_view::npos || !label.substr(0, slash).ends_with(kNoPlugin)) return {};
  const std::string resource = std::string(label).erase(slash - kNoPlugin.size(), kNoPlugin.size());
  return resource.starts_with(kNoDomain) ? resource.substr(kNoDomain.size()) : resource;
}

}  // namespace tessera::topology
