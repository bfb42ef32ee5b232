// Goal: a service has one name, in upper or lower case and in every script. The Eureka API shows it in upper case, as
// Java converts it. Method: words of several languages with the results of Java 17, and a rule that is checked for all
// of Unicode.
#include "proto/model/service_name.hpp"

#include <catch2/catch.hpp>

#include "proto/model/limits.hpp"
#include "proto/model/utf8.hpp"

using muster::model::service_key;
using muster::model::upper_name;

TEST_CASE("names are shown in the upper case that Java makes") {
  const std::pair<const char*, const char*> names[] = {
      {"orders-Api_2", "ORDERS-API_2"},
      {"用户中心", "用户中心"},
      {"служба-заказов", "СЛУЖБА-ЗАКАЗОВ"},
      {"\u00df\u0131\u017f\ufb00\ufb01\ufb02\ufb03\ufb04\ufb05\ufb06",
       "SSISFFFIFLFFIFFLSTST"},  // all that become ASCII
      {"größe", "GRÖSSE"},
      {"çeşme-ısı", "ÇEŞME-ISI"},
      {"ΟΔΟΣ-οδος", "ΟΔΟΣ-ΟΔΟΣ"},
      {"πρωτεΐνη", "ΠΡΩΤΕ\u0399\u0308\u0301ΝΗ"},
      {"სახლი", "ᲡᲐᲮᲚᲘ"},
      {"ŷ😀", "Ŷ😀"},
  };
  for (const auto& [name, upper] : names) {
    CHECK(upper_name(name) == upper);
    CHECK(service_key(name) == service_key(upper));
    CHECK(upper_name(service_key(name)) == upper);
  }
  CHECK(service_key("ORDERS") == "orders");
  CHECK(service_key("ÄPFEL") == "äpfel");
  CHECK(upper_name(service_key("İstanbul")) == "İSTANBUL");
}

TEST_CASE("for every character, the key has the same upper case as the name, and is its own key") {
  std::size_t wrong = 0;
  for (char32_t c = 1; c < 0x110000; ++c) {
    if (c >= 0xd800 && c < 0xe000) continue;
    std::string name;
    muster::model::append_utf8(name, c);
    const std::string key = service_key(name);
    const std::string upper = upper_name(name);
    wrong += upper_name(key) != upper || upper_name(upper) != upper || service_key(key) != key ||
             !muster::model::valid_utf8(key);
  }
  CHECK(wrong == 0);
}

TEST_CASE("invalid UTF-8 in a name stays as it is") {
  CHECK(service_key("A\xff\xc3") == "a\xff\xc3");
}
