#include "cli/verbs/help.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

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
       {"hexad postgres", "hexad postgres shop --port 5433 -- -c shared_buffers=256MB",
        "hexad postgres pr-17 --pause-after 5m", "hexad postgres shop --stop",
        "hexad mariadb wiki --port 3307", "hexad redis cache", "hexad serve shop", "hexad runner",
        "hexad sql \"select 1\"", "hexad sql main --at -30s -c \"select count(*) from orders\"",
        "hexad sqlite main --at -30s"}},
      {"Work with volumes and files",
       {"hexad volume create files --page-size 8192", "hexad volume list", "hexad volume show main",
        "hexad volume retain main --retention 24h --retention-log 4GiB",
        "hexad volume drop dev --dry-run", "hexad mount files ./mnt",
        "hexad mount files@-10m ./earlier", "hexad umount files", "hexad run files -- ls -l",
        "hexad page main 0 --at -30s"}},
      {"Backtrack and clone",
       {"hexad backtrack main --to -30s --dry-run",
        "hexad backtrack main --to 2026-01-31T12:00:00Z", "hexad clone main dev",
        "hexad clone main earlier --at -5m", "hexad history main"}},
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
       {"hexad kill az:c", "hexad kill n3 --dry-run", "hexad restart az:c", "hexad pause n3",
        "hexad resume n3", "hexad wipe n3 --dry-run", "hexad cut az:c az:a,az:b,compute",
        "hexad slow n3 --disk 50ms", "hexad heal"}},
      {"Benchmark and verify",
       {"hexad bench write --seconds 10 --ack-log acks.log", "hexad bench write --count-at 6",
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

// cmake/man_page reads this layout: below "Subcommands:", only names are indented by exactly two.
class GroupedHelp : public CLI::Formatter {
 public:
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override {
    if (app->get_parent() != nullptr) return Formatter::make_subcommands(app, mode);
    std::vector<const CLI::App*> unlisted = app->get_subcommands({});
    std::string text = "\nSubcommands:\n";
    for (const HelpGroup& group : HelpGroups()) {
      absl::StrAppend(&text, "\n", group.title, ":\n");
      for (const std::string& example : group.examples) {
        const auto found = std::ranges::find_if(
            unlisted, [&](const CLI::App* command) { return IsExampleOf(example, command); });
        if (found == unlisted.end()) continue;
        absl::StrAppendFormat(&text, "  %-10s %s\n%15s$ %s\n", (*found)->get_name(),
                              (*found)->get_description(), "", example);
        unlisted.erase(found);
      }
    }
    return text;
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
};

}  // namespace

void UseGroupedHelp(CLI::App& app) { app.formatter(std::make_shared<GroupedHelp>()); }

}  // namespace hexad::cli
