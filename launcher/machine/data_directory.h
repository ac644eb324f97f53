// A node's data directory may be a mount point. It then cannot be renamed or removed, and may hold
// entries that are not part of the node's store.
#pragma once

#include <filesystem>
#include <system_error>
#include <vector>

namespace hexad::launcher {

// All entries but lost+found and data that was moved aside. The store ignores the same names.
std::vector<std::filesystem::path> StoreFilesIn(const std::filesystem::path& directory,
                                                std::error_code& error);
// True if the path does not exist, or is a directory without store files.
bool HoldsNoStore(const std::filesystem::path& directory);

// Renames the directory to NAME.old. The files of a mount point or a symbolic link move to
// NAME/HEXAD.old instead, so the node stays on its disk. A name in use gets a number. Returns the new
// path. A repeated call completes an interrupted one.
std::filesystem::path MoveStoreAside(const std::filesystem::path& directory,
                                     std::error_code& error);

// Like remove_all, but leaves mount points, their lost+found, and the directories above them.
void RemoveAllButMountPoints(const std::filesystem::path& path, std::error_code& error);

}  // namespace hexad::launcher
