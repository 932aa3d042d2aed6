// SPDX-License-Identifier: Apache-2.0
// Start here. UseTracker: charges admitted gangs to their accounts. The planner owns it.
//
// Charges reach the ledger with settle(), so a gang that is only booked again changes no entry.
#pragma once

#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "actors/fair_use/accounts.h"
#include "config/fair_use.h"
#include "model/admitted.h"

namespace tessera::core {

class UseTracker {
 public:
  using Gangs = std::unordered_map<GangId, Admitted>;

  UseTracker(const config::FairUse& settings, UseLedger past);
  UseTracker(const UseTracker&) = delete;
  UseTracker& operator=(const UseTracker&) = delete;

  /// This must come first. It does nothing unless the definitions are new.
  void define(std::shared_ptr<const Definitions> definitions, const Gangs& admitted,
              std::int64_t now);
  /// Charges what the gang holds now, in place of what it held.
  void charge(GangId gang, const Gangs& admitted);
  void settle(std::int64_t now);
  void note_arrival(std::int64_t time) { ledger_.note_event(time); }
  /// Continues from another ledger, with the same gangs.
  void replace(UseLedger ledger, std::int64_t now);
  /// Returns nothing if the ledger is as at the last call.
  std::optional<UseRecord> take_changes();

  const UseLedger& ledger() const { return ledger_; }
  const std::vector<Account>& accounts() const { return accounts_; }
  /// Returns the use that orders the account, which includes the look-ahead.
  std::int64_t use_of(AccountId account) const;

 private:
  __extension__ using Wide = __int128;
  struct Charge {
    AccountId account = kNoAccount;
    Wide held = 0;
    std::int64_t gpus = 0;
  };
  struct Balance {
    Wide held = 0, gpus = 0;
    UseEntry* entry = nullptr;
    bool is_unsettled = false, is_changed = false;
  };

  /// `scale` converts the amounts of all resources but the CPU to thousandths.
  Wide weighted(const Amounts& amounts, std::int64_t scale) const;
  /// Gives the ledger the smallest unit in which its entries and `largest` fit.
  void fit_unit(Wide largest);
  std::int64_t in_ledger_unit(Wide amount) const;
  UseEntry first_entry(const Account& account, std::int64_t now) const;
  void open_entries(std::int64_t now);
  void add(const Charge& charge, int sign);
  void note_change(AccountId account);

  const std::int64_t half_life_, look_ahead_;
  Amounts weights_;
  UseLedger ledger_;
  std::shared_ptr<const Definitions> definitions_;
  std::vector<Account> accounts_;
  std::unordered_map<std::string_view, const PlanQueue*> queues_;
  std::vector<Balance> balances_;  // by account
  std::unordered_map<GangId, Charge> charges_;
  std::vector<AccountId> unsettled_, changed_;
  std::vector<UseEntry> changes_;  // These come before the entries of `changed_`.
  std::int64_t reported_event_;
};

}  // namespace tessera::core
