// page_at CLUSTER_FILE VOLUME PAGE: prints a page as it is now. It opens the volume to read only, and so
// disturbs nobody who writes to it.
#include <iostream>
#include <string>

#include "absl/strings/numbers.h"
#include "compute/engine.h"

using namespace hexad;  // NOLINT(google-build-using-namespace): it is an example

absl::StatusOr<compute::PageSnapshot> Read(const std::string& cluster_file, const std::string& name,
                                           PageNo page) {
  const auto topology = topology::LoadTopology(cluster_file);
  if (!topology.ok()) return topology.status();
  const auto cluster = compute::Cluster::Connect(*topology, Duration::Seconds(5));
  if (!cluster.ok()) return cluster.status();
  compute::OpenOptions options;
  options.read_only = true;
  const auto volume = (*cluster)->Open(name, options);
  if (!volume.ok()) return volume.status();
  const auto view = (*volume)->PinReadPoint();  // it stays readable while `view` lives
  return (*volume)->ReadPage(page, view->read_point());
}

int main(int argc, char** argv) {
  uint64_t number = 0;
  if (argc != 4 || !absl::SimpleAtoi(argv[3], &number)) {
    std::cerr << "usage: page_at CLUSTER_FILE VOLUME PAGE\n";
    return 2;
  }
  const auto page = Read(argv[1], argv[2], PageNo(number));
  if (!page.ok()) {
    std::cerr << page.status() << "\n";
    return 1;
  }
  std::cout.write(page->page.data(), static_cast<std::streamsize>(page->page.size()));
}
