#include "cli/verbs/help.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/syntax/wrap.h"

namespace hexad::cli {
namespace {

// A subcommand is listed in the group, and at the position, of its first example.
struct HelpGroup {
  std::string title;
  std::vector<std::string> examples;
};

std::vector<HelpGroup> HelpGroups() {
  return {
      {"Run a cluster",
       {"hexad up", "hexad up --nodes 9 --standbys 1 --faults", "hexad down",
        "hexad down --wipe --dry-run", "hexad status --watch",
        "hexad status --wait --node n3 --timeout 1m", "hexad doctor", "hexad doctor --accept n3",
        "hexad logs n3 --follow", "hexad console --no-browser", "hexad demo"}},
      {"Deploy on several hosts",
       {"hexad init --dir prod --hosts h1,h2,h3 --serve postgres",
        "hexad init --dir prod --hosts a=h1,a=h2,b=h3,b=h4,c=h5,c=h6", "hexad init --dir prod",
        "hexad join h1.tar", "hexad cert reader reports --dir prod"}},
      {"Run databases",
       {"hexad postgres",
        "hexad postgres shop --port 5433 -- -c shared_buffers=256MB",
        "hexad postgres pr-17 --pause-after 5m",
        "hexad postgres shop --show",
        "hexad postgres shop --stop",
        "hexad postgres shop --upgrade 18",
        "hexad mariadb wiki --port 3307",
        "hexad mysql blog --bin /opt/mysql/bin",
        "hexad redis cache",
        "hexad redis carts --shards 3",
        "hexad dynamodb shop",
        "hexad dynamodb ci --throttle",
        "hexad dynamodb ci --listen 0.0.0.0:8000 --no-keys --allow-host dynamodb",
        "hexad dynamodb export orders ./export --volume shop --at -5m",
        "hexad dynamodb import orders ./export --key id:S",
        "hexad dynamodb import orders --from http://localhost:8000",
        "hexad dynamodb top --volume shop",
        "hexad dynamodb replicate orders --with west --dir east",
        "hexad serve shop",
        "hexad runner",
        "hexad sql \"select 1\"",
        "hexad sql main --at -30s -c \"select count(*) from orders\"",
        "hexad sqlite main --at -30s"}},
      {"Work with volumes and files",
       {"hexad volume create files --page-size 8192", "hexad volume list", "hexad volume show main",
        "hexad volume retain main --retention 24h --retention-log 4GiB",
        "hexad volume protect shop", "hexad volume unprotect shop",
        "hexad volume drop dev --dry-run", "hexad volume undrop shop", "hexad mount files ./mnt",
        "hexad mount files@-10m ./earlier", "hexad umount files", "hexad run files -- ls -l",
        "hexad page main 0 --at -30s"}},
      {"Backtrack and clone",
       {"hexad backtrack main --to -30s --dry-run",
        "hexad backtrack main --to 2026-01-31T12:00:00Z", "hexad clone main dev",
        "hexad clone main earlier --at -5m",
        "hexad clone shop --branch feature/cart --if-missing --serve --expire 3d",
        "hexad clone shop staging --reset --init-sql mask.sql", "hexad clone fixed shop --replace",
        "hexad snapshot create shop before-migration --expire 30d", "hexad snapshot list shop",
        "hexad snapshot drop shop before-migration",
        "hexad bisect shop --sql \"select count(*) > 0 from orders\"", "hexad history main"}},
      {"Back up and restore",
       {"hexad backup start shop s3://bucket/prod --key-file shop.key",
        "hexad backup start shop /mnt/backups --key-file shop.key --every 10s --keep 30d",
        "hexad backup list shop", "hexad backup list s3://bucket/prod --key-file shop.key",
        "hexad backup snapshot shop before-upgrade", "hexad backup forget shop before-upgrade",
        "hexad backup verify shop --quick", "hexad backup expire shop --keep 2d --dry-run",
        "hexad backup rekey shop new.key", "hexad backup stop shop",
        "hexad restore s3://bucket/prod shop --key-file shop.key",
        "hexad restore s3://bucket/prod shop --at 2026-01-31T12:00:00Z --as earlier"}},
      {"Mirror to another region",
       {"hexad mirror start pg --from east --dir west", "hexad mirror switch pg --dir west",
        "hexad mirror promote pg --force --dir west", "hexad mirror stop pg --dir west"}},
      {"Repair and maintain",
       {"hexad node add n7 --az c", "hexad node spread --dry-run", "hexad node spread",
        "hexad node drain n7", "hexad node remove n7", "hexad replace n6 --by n7",
        "hexad hold n3 --for 1h", "hexad hold n3 --cancel", "hexad recover --dry-run",
        "hexad upgrade", "hexad upgrade --finish"}},
      {"Inject faults",
       {"hexad chaos --workload postgres --html chaos.html",
        "hexad chaos --seed 7 --seconds 10min",
        "hexad chaos --scenario chaos-pages-7.txt",
        "hexad chaos --workload postgres --run ./my-test",
        "hexad chaos --workload postgres -- -c synchronous_commit=off",
        "hexad kill az:c --for 20s",
        "hexad kill n1,n3 --dry-run",
        "hexad restart az:c",
        "hexad pause n3",
        "hexad resume n3",
        "hexad wipe n3 --dry-run",
        "hexad cut az:b --for 20s",
        "hexad cut n1 compute --one-way",
        "hexad slow n3 --disk 50ms",
        "hexad slow az:c --net 20ms --jitter 5ms --bandwidth 1MB/s",
        "hexad disk corrupt n3",
        "hexad disk fail n3 --for 10s",
        "hexad disk full az:c",
        "hexad heal",
        "hexad heal n3"}},
      {"Benchmark and verify",
       {"hexad bench write --seconds 10 --ack-log acks.log", "hexad bench write --count-at 6",
        "hexad bench write --seconds 1min --warmup 5s --keep-going --html run.html",
        "hexad bench sweep --html sweep.html", "hexad bench time-travel --log-mb 10,100",
        "hexad bench overwrites --seconds 10", "hexad bench scrub --rounds 3",
        "hexad bench read --writes 10", "hexad bench replica-lag --rates 1000",
        "hexad verify bench --ack-log acks.log"}},
  };
}

bool IsExampleOf(const std::string& example, const CLI::App* command) {
  std::string prefix;
  for (; command != nullptr; command = command->get_parent()) {
    prefix = absl::StrCat(command->get_name(), " ", prefix);
  }
  return (example + " ").starts_with(prefix);
}

constexpr size_t kHelpColumns = 80;
constexpr size_t kSubcommandColumn = 13;
constexpr size_t kOptionColumn = 30;

// `text` starts in `column`, on the next line if `name` is too long.
std::string HelpEntry(const std::string& name, const std::string& text, size_t column) {
  std::string start = "  " + name;
  if (start.size() < column) {
    start.resize(column, ' ');
  } else {
    absl::StrAppend(&start, "\n", std::string(column, ' '));
  }
  return start + WrapWords(text, column, kHelpColumns) + "\n";
}

// A flag takes the same kind of value in every subcommand, unless its declaration names another.
std::string ValueNameOf(const CLI::Option& option) {
  constexpr auto kFlagsByValue = std::to_array<std::pair<const char*, const char*>>({
      {"DIR", " dir out tls "},
      {"FILE", " html svg ack-log topology "},
      {"DURATION", " for timeout retention repair-after disk net jitter distance "},
      {"SIZE", " page-size record-bytes retention-log "},
      {"RATE", " fill-rate bandwidth "},
      {"LIST", " log-mb rates "},
      {"NAME", " volume candidate "},
      {"NODE", " node by "},
      {"ZONE", " az "},
      {"USER", " as "},
      {"SQL", " command probe "},
      {"W/N", " quorum "},
      {"ID", " timeline "},
  });
  const std::string type = option.get_type_name();  // or "UINT:UINT in [1 - 100]"
  const std::string base = type.substr(0, type.find(':'));
  const bool is_number = base == "UINT" || base == "INT" || base == "FLOAT";
  if (!is_number && base != "TEXT") return absl::StrContains(type, " in [") ? base : type;
  for (const auto& [value, flags] : kFlagsByValue) {
    if (absl::StrContains(flags, " " + option.get_lnames().front() + " ")) return value;
  }
  return is_number ? "N" : base;
}

std::string DescriptionOf(const CLI::Option& option) {
  std::vector<std::string> notes;
  if (option.get_required() && !option.get_positional()) notes.emplace_back("required");
  std::string fallback = option.get_default_str();
  if (!option.get_envname().empty()) fallback = "$" + option.get_envname() + ", or " + fallback;
  if (!fallback.empty() && option.get_items_expected_max() > 0)
    notes.push_back("default: " + fallback);
  if (notes.empty()) return option.get_description();
  return absl::StrCat(option.get_description(), " (", absl::StrJoin(notes, "; "), ")");
}

// cmake/man_page reads this layout: below "Subcommands:", only names are indented by exactly two.
class GroupedHelp : public CLI::Formatter {
 public:
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override {
    if (app->get_parent() != nullptr)
      return CommonOptions(app) + Formatter::make_subcommands(app, mode);
    std::vector<const CLI::App*> unlisted = app->get_subcommands({});
    std::string text = "\nSubcommands:\n";
    for (const HelpGroup& group : HelpGroups()) {
      absl::StrAppend(&text, "\n", group.title, ":\n");
      for (const std::string& example : group.examples) {
        const auto found = std::ranges::find_if(
            unlisted, [&](const CLI::App* command) { return IsExampleOf(example, command); });
        if (found == unlisted.end()) continue;
        absl::StrAppend(
            &text, HelpEntry((*found)->get_name(), (*found)->get_description(), kSubcommandColumn),
            std::string(kSubcommandColumn + 2, ' '), "$ ", example, "\n");
        unlisted.erase(found);
      }
    }
    return text;
  }

  std::string make_subcommand(const CLI::App* command) const override {
    return HelpEntry(command->get_name(), command->get_description(), kOptionColumn);
  }

  std::string make_description(const CLI::App* app) const override {
    return WrapWords(app->get_description(), 0, kHelpColumns) + "\n";
  }

  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    std::string name = make_option_name(option, is_positional);
    const bool takes_value = option->get_items_expected_max() > 0;
    if (takes_value && !is_positional) absl::StrAppend(&name, " ", ValueNameOf(*option));
    return HelpEntry(name, DescriptionOf(*option), kOptionColumn);
  }

  std::string make_footer(const CLI::App* app) const override {
    if (app->get_parent() == nullptr) {
      return "Run hexad SUBCOMMAND --help for its options and more examples.\n";
    }
    std::string lines;
    for (const HelpGroup& group : HelpGroups()) {
      for (const std::string& example : group.examples) {
        if (IsExampleOf(example, app)) absl::StrAppend(&lines, "    ", example, "\n");
      }
    }
    return lines.empty() ? "" : "Examples:\n" + lines;
  }

 private:
  // The options of hexad itself may follow any subcommand.
  std::string CommonOptions(const CLI::App* app) const {
    while (app->get_parent() != nullptr) app = app->get_parent();
    return make_group("Common options", false,
                      {app->get_option("--dir"), app->get_option("--json")});
  }
};

}  // namespace

void UseGroupedHelp(CLI::App& app) { app.formatter(std::make_shared<GroupedHelp>()); }

}  // namespace hexad::cli
