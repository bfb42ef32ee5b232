#include "server/store/empty_mark.hpp"

#include <cerrno>
#include <cstdint>
#include <sstream>

#include "server/store/read_errors.hpp"
#include "server/store/snapshot_directory.hpp"

namespace muster::store {
namespace {

// The first line is one of these.
constexpr const char* with_evidence = "earlier-cluster";
constexpr const char* without_evidence = "no-evidence";
// The second line may be this. Further lines are ignored.
constexpr const char* never_ready_word = "never-ready";

std::string empty_mark_path(const std::string& data_directory) {
  return checked_directory_of(data_directory) + "/started-empty";
}

}  // namespace

std::optional<EmptyMark> read_empty_mark(const std::string& data_directory) {
  const FileContent content = read_patiently(empty_mark_path(data_directory), SIZE_MAX);
  if (!is_read_error(content.error) && !S_ISREG(content.status.st_mode)) return std::nullopt;
  std::istringstream file(content.text);
  std::string first, second;
  file >> first >> second;
  return EmptyMark{.has_evidence = first != without_evidence, .never_ready = second == never_ready_word};
}

Problem write_empty_mark(const std::string& data_directory, const std::optional<EmptyMark>& mark) {
  const std::string path = empty_mark_path(data_directory);
  if (!mark) return remove_file(path);
  std::string text = mark->has_evidence ? with_evidence : without_evidence;
  if (mark->never_ready) text.append("\n").append(never_ready_word);
  const std::string directory = checked_directory_of(data_directory);
  if (Problem problem = create_directory(directory, data_directory)) return problem;
  const std::string temporary = path + ".new";
  FileDescriptor file = create_file(temporary);
  if (const int error = file.is_open() ? write_all(file, text + '\n') : errno) return failure(path, "written", error);
  return publish(file, temporary, path, directory);
}

}  // namespace muster::store
