// Goal: a document that is joined from shared parts equals one that is written in one piece, and is one valid gzip
// member. Method: the test makes views whose segments begin and end anywhere in a service. Two tools decompress the
// results, and the strict decoder reads them.
#include <catch2/catch.hpp>

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <random>

#include "fixture.hpp"
#include "server/api/eureka/encode.hpp"
#include "tests/support/strict_decoder.hpp"

namespace {

using namespace muster;
using namespace api::eureka;

std::string bytes_of(const DocumentPtr& document) {
  api::Response response;
  Document::attach(document, response);
  std::string out;
  for (const auto& part : response.shared) out += part.bytes;
  CHECK(out.size() == document->size());
  return out;
}

std::string plain_of(const DocumentPtr& document) {
  return document->form.gzip ? test::gunzip(bytes_of(document)) : bytes_of(document);
}

const Form all_forms[] = {
    {Format::json, Shape::full, false},   {Format::json, Shape::full, true},     {Format::xml, Shape::full, false},
    {Format::xml, Shape::full, true},     {Format::json, Shape::compact, false}, {Format::json, Shape::compact, true},
    {Format::xml, Shape::compact, false}, {Format::xml, Shape::compact, true},
};

core::ServiceViewPtr whole_service(const core::RegistryView& registry, std::size_t index) {
  auto made = std::make_shared<core::ServiceView>();
  core::ServiceView& view = *made;
  view.name = "service-" + std::to_string(1000 + index);
  for (const auto& segment : registry.segments) {
    auto own = std::make_shared<core::Segment>();
    for (const core::EntryPtr& entry : segment->entries)
      if (*entry->service == view.name) own->entries.push_back(entry);
    view.size += own->entries.size();
    if (!own->entries.empty()) view.segments.push_back(own);
  }
  return made;
}

}  // namespace

TEST_CASE("the document of a registry is correct in every form, however its segments divide the services") {
  struct Shape3 {
    std::size_t services, each, segment;
  };
  for (const Shape3 shape : {Shape3{0, 0, 4}, Shape3{1, 1, 4}, Shape3{1, 9, 4}, Shape3{5, 1, 2}, Shape3{3, 4, 4},
                             Shape3{4, 5, 3}, Shape3{2, 600, 256}}) {
    const auto view = test::a_registry(shape.services, shape.each, shape.segment);
    for (const Form form : all_forms) {
      INFO(shape.services << " x " << shape.each << " / " << shape.segment << " form " << form.index());
      const std::string body = plain_of(encode_registry(*view, form, {}, ""));
      const auto list = test::decode_list(body, form.format, form.shape);
      CHECK(list.version == "1");
      CHECK(list.hash == list.computed_hash());
      REQUIRE(list.applications.size() == shape.services);
      for (const auto& application : list.applications) CHECK(application.instances.size() == shape.each);
      for (std::size_t i = 0; i < shape.services; ++i) {
        const core::ServiceViewPtr service = whole_service(*view, i);
        const auto application =
            test::decode_application(plain_of(encode_service(*service, form, {}, "")), form.format, form.shape);
        CHECK(application.name == list.applications[i].name);
        CHECK(application.instances == list.applications[i].instances);
      }
    }
  }
}

TEST_CASE("an empty registry has the bodies that clients know") {
  const core::RegistryView view;
  const auto body = [&](Format format, Shape shape) {
    return plain_of(encode_registry(view, {format, shape, false}, {}, ""));
  };
  CHECK(body(Format::json, Shape::full) ==
        R"({"applications":{"versions__delta":"1","apps__hashcode":"","application":[]}})");
  CHECK(body(Format::json, Shape::compact) ==
        R"({"applications":{"application":[],"versions__delta":"1","apps__hashcode":""}})");
  CHECK(body(Format::xml, Shape::full) ==
        "<applications><versions__delta>1</versions__delta><apps__hashcode></apps__hashcode></applications>");
}

TEST_CASE("a body of several compressed parts is one gzip member for every decoder") {
  const auto view = test::a_registry(7, 90, 100);
  const std::string packed = bytes_of(encode_registry(*view, {Format::json, Shape::full, true}, {}, ""));
  const std::string plain = bytes_of(encode_registry(*view, {Format::json, Shape::full, false}, {}, ""));
  CHECK(test::gunzip(packed) == plain);
  const std::string path = std::filesystem::temp_directory_path() / ("muster_runs_" + std::to_string(getpid()) + ".gz");
  std::ofstream(path, std::ios::binary) << packed;
  CHECK(std::system(("gzip -t " + path).c_str()) == 0);
  CHECK(std::system(("gzip -dc " + path + " | cksum > " + path + ".a").c_str()) == 0);
  std::ofstream(path + ".plain", std::ios::binary) << plain;
  CHECK(std::system(("cksum < " + path + ".plain | cmp - " + path + ".a").c_str()) == 0);
  for (const char* ending : {"", ".a", ".plain"}) std::remove((path + ending).c_str());
}

TEST_CASE("a delta of many megabytes is written in parts, and has the same text as the full list") {
  model::Instance instance;
  instance.metadata = {{"large", std::string(100'000, 'x')}};
  core::DeltaView delta{test::a_registry(3, 30, 16, instance), {}};
  for (const core::SegmentPtr& segment : delta.registry->segments)
    delta.entries.insert(delta.entries.end(), segment->entries.begin(), segment->entries.end());
  const Form form{Format::json, Shape::full, GENERATE(false, true)};
  const DocumentPtr document = encode_delta(delta, form, {.first_delta_version = 1 - delta.registry->revision}, "");
  api::Response response;
  Document::attach(document, response);
  CHECK(response.shared.size() > 1);
  CHECK(document->listed->revision == delta.registry->revision);
  const bool is_same = plain_of(document) == plain_of(encode_registry(*delta.registry, form, {}, ""));
  CHECK(is_same);
}

TEST_CASE("text longer than a stored block is split") {
  DocumentBuilder builder({Format::json, Shape::full, true});
  const std::string text(200'000, 'x');
  builder.text(text);
  CHECK(plain_of(builder.finish("")) == text);
}

TEST_CASE("only changed segments are encoded again, and unchanged ones are shared byte for byte") {
  const Form form{Format::json, Shape::full, false};
  const auto view = test::a_registry(4, 8, 8);
  const api::EncodingCost whole = cost_of_runs(view->segments, form);
  const auto first = encode_registry(*view, form, {}, "");
  CHECK(cost_of_runs(view->segments, form) < whole / 5);  // only joining the parts is left to do
  auto next = std::make_shared<core::RegistryView>(*view);
  auto changed = std::make_shared<core::Segment>();
  changed->entries = view->segments[2]->entries;
  next->segments[2] = changed;
  CHECK(cost_of_runs(next->segments, form) < whole / 2);
  const auto second = encode_registry(*next, form, {}, "");
  api::Response before;
  api::Response after;
  Document::attach(first, before);
  Document::attach(second, after);
  int shared = 0;
  for (std::size_t i = 0; i < before.shared.size(); ++i)
    shared += before.shared[i].bytes.data() == after.shared[i].bytes.data() ? 1 : 0;
  CHECK(shared == 3);
  CHECK(bytes_of(first) == bytes_of(second));
  // Only the first part has an owner, which keeps the memory of all parts.
  CHECK(before.shared.front().owner);
  CHECK_FALSE(before.shared.back().owner);
}

TEST_CASE("a delta lists each service once, in the order of first change, with the hash code of the whole registry") {
  const auto a = std::make_shared<const std::string>("a");
  const auto b = std::make_shared<const std::string>("b");
  core::DeltaView view;
  view.registry = test::a_registry(1, 3, 8);
  auto gone = std::make_shared<core::Entry>(*test::an_entry(b, "gone"));
  gone->action = core::Action::deleted;
  view.entries = {test::an_entry(a, "1"), gone, test::an_entry(a, "2")};
  for (const Form form : all_forms) {
    const auto list = test::decode_list(plain_of(encode_delta(view, form, {}, "")), form.format, form.shape);
    CHECK(list.version == "8");
    CHECK(list.hash == "UP_3_");
    REQUIRE(list.applications.size() == 2);
    CHECK(list.applications[0].name == "A");
    CHECK(list.applications[0].instances[1].id == "2");
    CHECK(list.applications[1].instances[0].texts.at("actionType") == "DELETED");
  }
}

TEST_CASE("the hash code of a list of selected instances counts only these instances") {
  const auto a = std::make_shared<const std::string>("a");
  const core::ListView entries{test::an_entry(a, "1"), test::an_entry(a, "2", {}, core::Status::down)};
  const auto list = test::decode_list(plain_of(encode_picked(entries, {}, {})), Format::xml, Shape::full);
  CHECK(list.version == "-1");
  CHECK(list.hash == "DOWN_1_UP_1_");
}

TEST_CASE("only text with many repetitions is compressed thoroughly") {
  const bool repeats = GENERATE(true, false);
  std::mt19937 random(1);
  std::string text;
  while (text.size() < 100'000)
    text += repeats ? test::Body{.id = std::to_string(random())}.json() : std::to_string(random());
  const auto size_at = [&](int level) {
    const std::vector<Bytef> plain(text.begin(), text.end());
    std::vector<Bytef> packed(plain.size());
    uLongf size = packed.size();
    REQUIRE(compress2(packed.data(), &size, plain.data(), plain.size(), level) == Z_OK);
    return size;
  };
  const Form form{.gzip = true};
  DocumentBuilder builder(form);
  builder.run(run_of_text(text, form));
  const DocumentPtr document = builder.finish({});
  CHECK(plain_of(document) == text);
  CHECK((document->size() < (size_at(1) + size_at(5)) / 2) == repeats);
}
