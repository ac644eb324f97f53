// A hot standby streams through a physical slot, hexad_replica_INDEX_LETTER. The primary's recipe
// knows these names too.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/replicas/postgres_session.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {
namespace {

constexpr int kOldestReplicatedPostgres = 13;  // which can limit the WAL of a slot
constexpr int kNewestReplicatedPostgres = 18;  // whose pg_control the overlay reads
constexpr uint64_t kMaxWalAtStart = uint64_t{16} << 20;
constexpr uint64_t kWalPageBytes = 8192;

// The access rules and the settings, which a standby reads only from its base. The second differs between
// starts of the primary only without fsync, when a crash can lose WAL that the standby has replayed.
// A standby has the limits that the primary runs with. full_page_writes has no effect on it, and a base
// backup changes that.
constexpr char kSettingsDigestSql[] = R"sql(select encode(sha256(
  pg_read_binary_file(current_setting('hba_file'), 0, 1e7::int, true) ||
  coalesce(pg_read_binary_file(current_setting('ident_file'), 0, 1e7::int, true), '')), 'hex'),
  encode(sha256(textsend(coalesce(string_agg(name || '=' || setting, ',' order by seqno), ''))), 'hex') ||
  array(select current_setting('max_' || kind) from unnest(array['connections', 'worker_processes',
        'wal_senders', 'prepared_transactions', 'locks_per_transaction']) kind)::text ||
  case when current_setting('fsync') = 'off' then pg_postmaster_start_time()::text else '' end
from pg_file_settings where name is distinct from 'full_page_writes')sql";

// PostgreSQL prints these numbers itself, and 0 is no position.
uint64_t PostgresNumber(const std::string& text) {
  uint64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

// `condition` selects from pg_replication_slots. A WAL sender needs a moment to release its slot.
absl::Status DropReplicaSlots(PostgresSession& primary, const std::string& condition) {
  const std::string sql = absl::StrCat(
      "select count(case when not active then pg_drop_replication_slot(slot_name)::text end), "
      "count(pg_terminate_backend(active_pid)) from pg_replication_slots where ",
      condition);
  return process::WaitUntil({"the primary to release a replication slot", kReplicationTimeout, ""},
                            [&]() -> absl::StatusOr<bool> {
                              ASSIGN_OR_RETURN(const auto row, primary.Query(sql, 2));
                              return row[1] == "0";
                            });
}

class PostgresReplication final : public Replication {
 public:
  explicit PostgresReplication(ReplicationOptions options)
      : options_(std::move(options)),
        slot_(absl::StrCat("hexad_replica_", options_.index, "_", std::string(1, options_.letter))),
        primary_(options_.primary) {}

  absl::StatusOr<std::optional<ReplicaSource>> Prepare() override {
    if (!is_checked_) {
      if (absl::Status usable = CheckPrimary(); !usable.ok()) return Explain(usable);
      is_checked_ = true;
    }
    if (needs_checkpoint_) {
      ASSIGN_OR_RETURN(const auto done, primary_.Continue("checkpoint"));
      if (!done) return std::nullopt;
    }
    ASSIGN_OR_RETURN(const auto digest, primary_.Query(kSettingsDigestSql, 2));
    settings_ = digest;
    has_slot_ = true;
    RETURN_IF_ERROR(
        primary_
            .Query(absl::StrCat("select pg_create_physical_replication_slot('", slot_, "', true)"),
                   1)
            .status());
    ReplicaSource source{.user = primary_.user(), .password = primary_.password(), .slot = slot_};
    standby_.emplace(
        PrimaryAccess{.port = options_.port, .user = source.user, .password = source.password});
    return source;
  }

  absl::StatusOr<PrimaryState> AskPrimary() override {
    const auto row = primary_.Query(
        absl::StrCat("select pg_current_wal_flush_lsn() - '0/0', "
                     "pg_conf_load_time(), "
                     "exists (select from pg_replication_slots where slot_name = '",
                     slot_, "' and wal_status <> 'lost'), ",
                     "exists (select from pg_stat_replication where application_name = '", slot_,
                     "' and state = 'streaming')"),
        4);
    if (!row.ok()) return Explain(row.status());
    PrimaryState state{.position = {.offset = PostgresNumber((*row)[0])},
                       .streams = (*row)[3] == "t"};
    if ((*row)[1] != settings_loaded_at_) {
      ASSIGN_OR_RETURN(const auto digest, primary_.Query(kSettingsDigestSql, 2));
      settings_loaded_at_ = (*row)[1];
      changed_ = digest == settings_ ? RunDefect::kNone : RunDefect::kSettingsChanged;
      if (digest.front() != settings_.front()) changed_ = RunDefect::kAccessChanged;
    }
    if ((*row)[2] != "t") state.defect = RunDefect::kSlotLost;
    state.defect = std::max(state.defect, changed_);
    // The WAL writer flushes only full pages of an open transaction. The standby cannot replay the
    // record that such a page ends in, and would seem to lag.
    const uint64_t flushed = state.position.offset;
    if (std::exchange(flushed_, flushed) == flushed && flushed % kWalPageBytes == 0 &&
        replayed_ < flushed && completed_ != flushed && Barrier().ok()) {
      completed_ = flushed;
    }
    return state;
  }

  absl::StatusOr<StandbyState> AskStandby() override {
    const auto row = standby_->Query(
        "select pg_last_wal_replay_lsn() - '0/0', pg_is_in_recovery(), "
        "case when pg_is_in_recovery() then pg_is_wal_replay_paused() end",
        3);
    if (!row.ok() && standby_->is_starting()) return StandbyState();
    if (!row.ok()) return row.status();
    replayed_ = PostgresNumber((*row)[0]);
    StandbyState state{.is_ready = true, .position = {.offset = replayed_}};
    if ((*row)[2] == "t") state.defect = RunDefect::kReplayPaused;
    if ((*row)[1] != "t") state.defect = RunDefect::kPromoted;
    return state;
  }

  // A commit would cause the next checkpoint, and that the next move. So there is none if all WAL is
  // flushed already, which is the case on an idle primary.
  absl::StatusOr<LogPosition> Barrier() override {
    ASSIGN_OR_RETURN(
        const auto row,
        primary_.Query("select case when inserted = pg_current_wal_flush_lsn() then inserted "
                       "else pg_logical_emit_message(true, 'hexad', '') end - '0/0' "
                       "from pg_current_wal_insert_lsn() inserted",
                       1));
    const uint64_t offset = PostgresNumber(row.front());
    if (offset == 0) return absl::InternalError("the primary returned no WAL position");
    return LogPosition{.offset = offset};
  }

  absl::Status Release() override {
    if (!has_slot_) return absl::OkStatus();
    return DropReplicaSlots(primary_, absl::StrCat("slot_name = '", slot_, "'"));
  }

 private:
  absl::Status Explain(const absl::Status& status) const {
    if (!absl::IsUnauthenticated(status)) return status;
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {"the primary rejects its login", std::string(status.message()),
                            absl::StrCat("let a superuser connect to the database postgres and for "
                                         "replication in pg_hba.conf; ",
                                         options_.primary.login_help)});
  }

  absl::Status Refuse(const std::string& why, const std::string& settings) const {
    const std::string command = process::Command({"postgres", options_.volume});
    return process::Failed(
        absl::StatusCode::kFailedPrecondition,
        {"the primary cannot feed it", why,
         settings.empty() ? command + " --replicas 0" : command + " -- " + settings});
  }

  absl::Status CheckPrimary() {
    RETURN_IF_ERROR(primary_.Connect());
    if (primary_.major_version() < kOldestReplicatedPostgres ||
        primary_.major_version() > kNewestReplicatedPostgres) {
      return Refuse(absl::StrCat("replicas need PostgreSQL ", kOldestReplicatedPostgres, " to ",
                                 kNewestReplicatedPostgres),
                    "");
    }
    const std::string letters = options_.alone ? "[ab]" : std::string(1, options_.letter);
    RETURN_IF_ERROR(DropReplicaSlots(primary_, absl::StrCat("slot_name ~ '^hexad_replica_",
                                                            options_.index, "_", letters, "$'")));
    ASSIGN_OR_RETURN(
        const auto row,
        primary_.Query(
            "select pg_is_in_recovery(), current_setting('wal_level'), "
            "current_setting('max_wal_senders'), (select count(*) from pg_stat_replication), "
            "current_setting('max_replication_slots'), (select count(*) from "
            "pg_replication_slots), "
            "case when not pg_is_in_recovery() then pg_current_wal_lsn() - redo_lsn end "
            "from pg_control_checkpoint()",
            7));
    if (row[0] == "t") return Refuse("it is a standby itself", "");
    if (row[1] == "minimal") {
      return Refuse("its wal_level is minimal", "-c wal_level=replica -c max_wal_senders=10");
    }
    for (const auto& [name, column] :
         {std::pair("max_wal_senders", 2), std::pair("max_replication_slots", 4)}) {
      const uint64_t limit = PostgresNumber(row[column]);
      if (PostgresNumber(row[column + 1]) < limit) continue;
      return Refuse(absl::StrCat(name, " is ", limit, ", and none is free"),
                    absl::StrCat("-c ", name, "=", limit + 10));
    }
    needs_checkpoint_ = PostgresNumber(row[6]) > kMaxWalAtStart;
    return PostgresSession(options_.primary, PostgresSession::Kind::kReplication).Connect();
  }

  const ReplicationOptions options_;
  const std::string slot_;
  PostgresSession primary_;
  std::optional<PostgresSession> standby_;
  bool is_checked_ = false;
  bool needs_checkpoint_ = false;
  bool has_slot_ = false;
  RunDefect changed_ = RunDefect::kNone;
  PostgresSession::Row settings_;
  std::string settings_loaded_at_;
  uint64_t flushed_ = 0;
  uint64_t replayed_ = 0;
  uint64_t completed_ = 0;  // the last end of a page after which we had more WAL flushed
};

}  // namespace

std::unique_ptr<Replication> ReplicatePostgres(ReplicationOptions options) {
  return std::make_unique<PostgresReplication>(std::move(options));
}

absl::Status DropSlotsOfReplica(const PrimaryAccess& primary, int index) {
  PostgresSession session(primary);
  return DropReplicaSlots(session, absl::StrCat("slot_name ~ '^hexad_replica_", index, "_[ab]$'"));
}

absl::Status DropSurplusSlots(const PrimaryAccess& primary, int count) {
  PostgresSession session(primary);
  return DropReplicaSlots(
      session,
      absl::StrCat("substring(slot_name from '^hexad_replica_([0-9]{1,2})_[ab]$')::int > ", count));
}

}  // namespace hexad::servers
