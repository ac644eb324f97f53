// guest_book CLUSTER_FILE NAME: writes NAME into page 0 of the volume "guests", and reads it back once four of six
// copies have it on disk.
#include <iostream>
#include <string>

#include "compute/engine.h"

using namespace hexad;  // NOLINT(google-build-using-namespace): it is an example

absl::StatusOr<std::string> WriteAndRead(compute::Volume& volume, const std::string& name) {
  compute::Mtr mtr = volume.BeginMtr();
  if (absl::Status written = mtr.Write(PageNo(0), 0, name); !written.ok()) return written;
  const absl::StatusOr<Lsn> commit = volume.Commit(std::move(mtr));
  if (!commit.ok()) return commit.status();
  absl::Status durable = volume.WaitDurable(*commit, Duration::Seconds(5));
  if (!durable.ok()) return durable;
  const absl::StatusOr<compute::PageSnapshot> page = volume.ReadPage(PageNo(0), *commit);
  if (!page.ok()) return page.status();
  return page->page.substr(0, name.size());
}

absl::StatusOr<std::string> Run(const std::string& cluster_file, const std::string& name) {
  const auto topology = topology::LoadTopology(cluster_file);
  if (!topology.ok()) return topology.status();
  const auto cluster = compute::Cluster::Connect(*topology, Duration::Seconds(5));
  if (!cluster.ok()) return cluster.status();
  absl::Status created = (*cluster)->Create("guests", {});
  if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  const auto volume = (*cluster)->Open("guests", {});
  if (!volume.ok()) return volume.status();
  return WriteAndRead(**volume, name);
}

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: guest_book CLUSTER_FILE NAME   (.hexad/topology.toml after hexad up)\n";
    return 2;
  }
  const auto guest = Run(argv[1], argv[2]);
  if (!guest.ok()) {
    std::cerr << guest.status() << "\n";
    return 1;
  }
  std::cout << "durable: " << *guest << "\n";
}
