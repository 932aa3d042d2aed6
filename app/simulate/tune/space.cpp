// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/tune/space.h"

#include <algorithm>
#include <boost/random/mersenne_twister.hpp>
#include <boost/random/uniform_int_distribution.hpp>
#include <map>
#include <set>

#include "config/key_table.h"
#include "ingest/reader/load_settings.h"
#include "topology/nodes/amounts.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::app {
namespace {

constexpr std::int64_t kMostOnAxis = 10'000, kMostInSpace = 1'000'000'000'000;

std::int64_t points_of(const Grid& grid) {
  std::int64_t points = 1;
  for (const Grid::Axis& axis : grid.axes)
    points = topology::saturating_mul(points, std::ssize(axis.values));
  return points;
}

std::int64_t points_of(const Space& space) {
  std::int64_t points = 0;
  for (const Grid& grid : space) points = topology::saturating_add(points, points_of(grid));
  return points;
}

config::Profile point_of(const Space& space, std::int64_t number) {
  auto grid = space.begin();
  while (number >= points_of(*grid)) number -= points_of(*grid++);
  config::Profile profile = grid->base;
  for (const Grid::Axis& axis : grid->axes) {
    axis.field->set(profile, axis.values[static_cast<std::size_t>(number) % axis.values.size()]);
    number /= std::ssize(axis.values);
  }
  return profile;
}

/// One value, a list, or for a number {min, max, step}.
std::vector<std::int64_t> read_axis(config::ValueReader& file, reader::Value value,
                                    const std::string& path, const config::ProfileField& field) {
  std::vector<std::int64_t> values;
  if (value.is(reader::Type::kMap) && field.form.type == config::Form::Type::kNumber) {
    if (!file.is_map(value, path, {"min", "max", "step"}, {"min", "max"})) return {};
    const auto least = file.number(value["min"], path + ".min", field.form.range);
    const auto most = file.number(value["max"], path + ".max",
                                  {least.value_or(field.form.range.least), field.form.range.most});
    const auto step =
        value["step"] ? file.number(value["step"], path + ".step", {1, kMostInSpace}) : 1;
    if (!least || !most || !step) return {};
    for (std::int64_t each = *least; each <= *most && std::ssize(values) <= kMostOnAxis;
         each += *step)
      values.push_back(each);
  } else {
    const bool is_list = value.is(reader::Type::kSequence);
    if (is_list && value.size() == 0) file.report(value, path, "the list is empty");
    for (const reader::Value each : is_list ? file.entries(value, path) : std::vector{value}) {
      if (const auto read = file.in_form(each, path, field.form)) values.push_back(*read);
    }
  }
  if (std::ssize(values) > kMostOnAxis)
    file.report(value, path, "has more than " + std::to_string(kMostOnAxis) + " values");
  return values;
}

/// Keys are whole paths, or nested as in the configuration.
void read_axes(config::ValueReader& file, reader::Value map, const std::string& path,
               const std::string& prefix, Grid& grid) {
  for (reader::Value value = map.first(); value; value = value.next()) {
    const std::string key = prefix + std::string(value.key());
    const config::ProfileField* field = config::find_profile_field(key);
    if (field != nullptr && field->form.type == config::Form::Type::kChoices) {
      file.report(value, key, "cannot be tuned");
      continue;
    }
    if (key == "extends") continue;
    if (field != nullptr) {
      if (std::any_of(grid.axes.begin(), grid.axes.end(),
                      [&](const auto& axis) { return axis.field == field; }))
        file.report(value, path + "." + key, "is set twice");
      grid.axes.push_back({field, read_axis(file, value, path + "." + key, *field)});
    } else if (value.is(reader::Type::kMap) &&
               config::root_key().find("profiles")->find(key) != nullptr && field == nullptr) {
      read_axes(file, value, path, key + ".", grid);
    } else {
      std::vector<std::string> known{"extends"};
      for (const config::ProfileField& each : config::profile_fields()) known.push_back(each.path);
      const std::string near = did_you_mean(key, known);
      file.report(value, path + "." + key,
                  "unknown field" + (near.empty() ? " (known: " + joined(known) + ")" : near));
    }
  }
}

}  // namespace

Space default_space(const config::Settings& settings, const config::Profile& baseline) {
  Space space;
  for (const config::Profile& profile : settings.profiles) {
    const bool is_part_of_general =
        profile.name == "backfill" || profile.name == "goodput" || profile.name == "long-jobs";
    if (!is_part_of_general) space.push_back({profile});
  }
  // The user's own profiles come first, so that a small --runs cannot leave them out.
  const config::Settings built_in = config::built_in_settings();
  std::stable_partition(space.begin(), space.end(), [&](const Grid& each) {
    return built_in.find_profile(each.base.name) == nullptr;
  });
  // These are single points, so that a random draw from the large grids cannot miss them.
  for (config::Profile patient : {config::default_profile(), config::general_profile()}) {
    for (const std::int64_t halves : {1, 4, 12}) {
      patient.max_patience = halves * config::kNanosPerHour / 2;
      space.push_back({patient});
    }
  }
  // The keys of backfill need a base on which they have an effect.
  Grid placement{baseline}, backfill{baseline.backfill ? baseline : config::backfill_profile()};
  for (const config::ProfileField& field : config::profile_fields()) {
    Grid& grid = field.path.starts_with("backfill.") ? backfill : placement;
    if (!field.tried.empty()) grid.axes.push_back({&field, field.tried});
  }
  space.push_back(std::move(placement));
  space.push_back(std::move(backfill));
  return space;
}

Space read_space(const std::string& file, const config::Settings& settings,
                 const config::Profile& baseline, std::vector<Error>& errors) {
  Space space;
  std::vector<std::string> names;
  for (const config::Profile& profile : settings.profiles) names.push_back(profile.name);
  errors = config::read_document(file, [&](config::ValueReader& in, reader::Value root) {
    if (!in.is_map(root, "", {"profiles"}, {"profiles"})) return;
    for (const reader::Value entry : in.entries(root["profiles"], "profiles")) {
      const std::string path = config::ValueReader::numbered("profiles", space.size());
      Grid& grid = space.emplace_back(Grid{baseline});
      if (!entry.is(reader::Type::kMap)) {
        in.report(entry, path, "expected a map");
        continue;
      }
      if (const reader::Value base = entry["extends"]) {
        const config::Profile* found = settings.find_profile(base.text());
        if (found != nullptr) grid.base = *found;
        if (found == nullptr) in.choice(base, path + ".extends", names);
      }
      read_axes(in, entry, path, "", grid);
    }
    if (space.empty()) in.report(root["profiles"], "profiles", "needs at least one entry");
    if (points_of(space) > kMostInSpace)
      in.report(root["profiles"], "profiles", "has more than 10^12 combinations");
  });
  return space;
}

std::vector<std::string> idle_axes(const Space& space) {
  std::vector<std::string> warnings;
  for (std::size_t i = 0; i < space.size(); ++i) {
    config::Profile widest = space[i].base;
    for (const Grid::Axis& axis : space[i].axes) {
      if (!axis.values.empty())
        axis.field->set(widest, *std::max_element(axis.values.begin(), axis.values.end()));
    }
    if (widest.needs_other_rounds())
      warnings.push_back(config::ValueReader::numbered("profiles", i) +
                         ": candidates with backfill, maxPatience or localityWait are left out, "
                         "because they need rounds: Sequential");
    for (const Grid::Axis& axis : space[i].axes) {
      if (const char* why = axis.field->why_without_effect(widest))
        warnings.push_back(config::ValueReader::numbered("profiles", i) + ": " + axis.field->path +
                           " has no effect " + why);
    }
  }
  return warnings;
}

std::vector<config::Profile> draw_candidates(const Space& space, const config::Settings& settings,
                                             std::size_t most, std::uint64_t seed) {
  std::vector<config::Profile> out;
  std::set<std::vector<std::int64_t>> seen;
  const auto take = [&](config::Profile profile) {
    profile.gang_rules.clear();  // A candidate places all gangs.
    std::vector<std::int64_t> values;
    for (const config::ProfileField& field : config::profile_fields()) {
      // A key without effect would only multiply the candidates.
      if (field.why_without_effect(profile) != nullptr)
        field.set(profile, field.get(config::default_profile()));
      values.push_back(field.get(profile));
    }
    if (out.size() == most || profile.contradicts_itself() || !seen.insert(values).second) return;
    const auto named =
        std::find_if(settings.profiles.begin(), settings.profiles.end(),
                     [&](const auto& each) { return config::differences(each, profile).empty(); });
    profile.name = named != settings.profiles.end() ? named->name
                                                    : "candidate-" + std::to_string(out.size() + 1);
    out.push_back(std::move(profile));
  };
  for (const Grid& grid : space) {
    if (points_of(grid) == 1) take(point_of({grid}, 0));
  }
  // A shuffle of the points' numbers that stores only those that were moved.
  constexpr std::int64_t kMostDraws = 1'000'000;  // a list may repeat one value
  std::map<std::int64_t, std::int64_t> moved;
  const auto at = [&](std::int64_t i) { return moved.contains(i) ? moved[i] : i; };
  boost::random::mt19937_64 bits(seed);
  const std::int64_t points = points_of(space);
  for (std::int64_t i = 0; i < std::min(points, kMostDraws) && out.size() < most; ++i) {
    const std::int64_t drawn =
        boost::random::uniform_int_distribution<std::int64_t>(i, points - 1)(bits);
    take(point_of(space, at(drawn)));
    moved[drawn] = at(i);
  }
  return out;
}

}  // namespace tessera::app
