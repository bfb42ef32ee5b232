#pragma once

#include <string>

namespace muster::api {

/// A name in the certificate of a client.
struct CertificateName {
  std::string text;
  bool any_case = false;  ///< letter case has no meaning, as in a DNS name
};

}  // namespace muster::api
