// SPDX-License-Identifier: Apache-2.0
#include "ingest/reader/load_settings.h"

#include <cstdlib>
#include <filesystem>

#include "config/settings_reader.h"
#include "ingest/reader/reader.h"

namespace tessera::config {
namespace {

constexpr const char* kSystemFile = "/etc/tessera/config.yaml";

class DocumentReader : public ValueReader {
 public:
  DocumentReader(std::string_view file, const ReadRoot& read) : ValueReader(file), read_(read) {}

  void object(const reader::Object& object) override {
    if (++documents == 1) read_(*this, object.root);
    if (documents == 2) report(object.root, "", "a second document: the file holds one");
  }

  int documents = 0;

 private:
  const ReadRoot& read_;
};

}  // namespace

LoadedSettings parse_settings(std::string_view text, std::string_view file) {
  SettingsReader reader(file);
  reader::read_text(text, file, {}, reader);
  return std::move(reader).finish();
}

LoadedSettings load_settings(const std::string& path) {
  std::string chosen = path;
  if (const char* named = std::getenv("TESSERA_CONFIG"); chosen.empty() && named != nullptr)
    chosen = named;
  std::error_code ignored;
  if (chosen.empty() && std::filesystem::exists(kSystemFile, ignored)) chosen = kSystemFile;
  if (chosen.empty()) return {built_in_settings(), {}};
  SettingsReader reader(chosen);
  const std::size_t files = reader::read_path(chosen, {}, reader);
  LoadedSettings loaded = std::move(reader).finish();
  if (files == 0 && std::filesystem::is_directory(chosen, ignored)) {
    loaded.warnings.push_back({ErrorCode::kInvalidInput,
                               std::string("this folder holds no file that is read (") +
                                   reader::kFileNames + "), so the built-in settings apply",
                               {chosen, 0, 0, "", ""}});
  }
  return loaded;
}

std::vector<Error> read_document(const std::string& file, const ReadRoot& read,
                                 std::optional<std::string_view> text) {
  DocumentReader document(file, read);
  if (text) {
    reader::read_text(*text, file, {}, document);
  } else {
    reader::read_path(file, {}, document);
  }
  std::vector<Error> errors = document.take_errors();
  if (errors.empty() && document.documents == 0)
    errors.push_back({ErrorCode::kInvalidInput, "the file is empty", {file, 0, 0, "", ""}});
  return errors;
}

}  // namespace tessera::config
