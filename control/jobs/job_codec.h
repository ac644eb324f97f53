// The JSON in the job registers, and in an image's settings (docs/reference/formats.md). Decoders ignore unknown
// keys, and return DATA_LOSS for anything else that an encoder would not write.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "control/jobs/job.h"
#include "control/server_register.h"

namespace hexad::control {

std::string EncodeJobSpec(const JobSpec& spec);
absl::StatusOr<JobSpec> DecodeJobSpec(const JobId& id, std::string_view value);

// Long texts are shortened, and lose their control characters except line feeds.
std::string EncodeJobReport(const JobReport& report);
absl::StatusOr<JobReport> DecodeJobReport(std::string_view value);
std::string EncodeRestoredVolume(const RestoredVolume& restored);
absl::StatusOr<RestoredVolume> DecodeRestoredVolume(std::string_view value);

// A server's engine, port and options. Starting or stopping the server does not change them.
std::string EncodeSettings(const ServerSpec& server, std::vector<std::string> init_sql = {});
absl::StatusOr<std::vector<std::string>> DecodeInitSql(std::string_view settings);
// Nothing for "", which stands for a volume without a server. The result is stopped, at generation 1.
absl::StatusOr<std::optional<ServerSpec>> DecodeSettings(std::string_view settings);

}  // namespace hexad::control
