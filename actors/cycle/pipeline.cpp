// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/pipeline.h"

#include <algorithm>

namespace tessera::core {

std::vector<GangId> Pipeline::admitted() const {
  std::vector<GangId> gangs;
  if (!reserving_) return gangs;
  for (const Admitted& admitted : reserving_->reply->plan.admitted) gangs.push_back(admitted.gang);
  return gangs;
}

bool Pipeline::changes_owners() const {
  return reserving_ && (reserving_->reply->owners || !reserving_->reply->moves.empty());
}

bool Pipeline::begin(CycleNumber cycle, std::shared_ptr<CycleRecord> record,
                     std::shared_ptr<PlanReply> reply) {
  reserving_ = std::make_unique<Reserving>(Reserving{cycle, std::move(record), std::move(reply)});
  if (reserving_->reply->owners) ports_->replace_owners(reserving_->reply->owners);
  reserving_->awaited = reserving_->reply->moves.size();
  if (reserving_->awaited == 0) return false;
  // A port may answer at once: the reply is kept alive here.
  const std::shared_ptr<const PlanReply> kept = reserving_->reply;
  for (const NodeMove& move : kept->moves) ports_->move_node(move);
  return true;
}

std::optional<Settlement> Pipeline::on_moved() {
  if (--reserving_->awaited > 0) return std::nullopt;
  return to_owners();
}

/// Step 3.
std::optional<Settlement> Pipeline::to_owners() {
  const std::shared_ptr<const PlanReply> reply = reserving_->reply;
  TouchedOwners& owners = reserving_->owners;
  for (const auto& [shard, step] : reply->shards) owners.shards.push_back(shard);
  for (const auto& [root, step] : reply->roots) owners.roots.push_back(root);
  reserving_->awaited = owners.shards.size() + owners.roots.size();
  if (reserving_->awaited == 0) return settle();
  counters_->messages += reserving_->awaited;
  for (const auto& [shard, step] : reply->shards) ports_->to_shard(shard, step);
  for (const auto& [root, step] : reply->roots) ports_->to_root(root, step);
  return std::nullopt;
}

std::optional<Settlement> Pipeline::on_owner(const OwnerReply& reply) {
  reserving_->accepted = std::min(reserving_->accepted, reply.accepted);
  if (--reserving_->awaited > 0) return std::nullopt;
  return settle();
}

/// Step 4: the owners give back what lies behind the prefix that all of them accepted.
Settlement Pipeline::settle() {
  const std::unique_ptr<Reserving> done = std::move(reserving_);
  const auto placed = static_cast<std::uint32_t>(done->reply->plan.admitted.size());
  const std::uint32_t accepted = std::min(done->accepted, placed);
  if (accepted < placed) ports_->settle(done->owners, done->cycle, accepted);
  return {done->cycle, std::move(done->record), std::move(done->reply), std::move(done->owners),
          accepted};
}

/// Step 5.
void Pipeline::close(const Settlement& done) {
  const CycleRecord& record = *done.record;
  if (record.inputs.empty() && record.admitted.empty() && record.refused.empty() &&
      record.replacements.empty() && !record.starts && !record.use && record.not_grown.empty() &&
      record.overdue.empty())
    return;
  counters_->messages += done.owners.shards.size() + done.owners.roots.size();
  ports_->commit(done.owners, done.cycle);
  ports_->publish(done.record);
}

}  // namespace tessera::core
