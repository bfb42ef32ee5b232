// Starts a program of the archive with the archive's own loader and libraries. Each file in bin/ is this launcher:
// bin/NAME replaces itself by libexec/NAME. A shell script could not do that job, since dash drops variables with names
// such as spring.profiles.active, which `muster register` must pass on.
#include <sys/auxv.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

namespace {

constexpr int cannot_start = 127;  // as in a shell

// Debian's OpenSSL looks for the public CAs in /usr/lib/ssl. Other systems keep them in one of these files.
constexpr std::array ca_bundles{
    "/etc/ssl/certs/ca-certificates.crt",                 // Alpine, Arch
    "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux, older Fedora
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
    "/etc/ssl/ca-bundle.pem",                             // SUSE
    "/etc/ssl/cert.pem",
};

void find_public_cas() {
  if (::access("/usr/lib/ssl/certs", F_OK) == 0) return;
  for (const char* bundle : ca_bundles) {
    if (::access(bundle, R_OK) != 0) continue;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): there is only one thread
    ::setenv("SSL_CERT_FILE", bundle, 0);  // 0 keeps a value that the user has set
    return;
  }
}

int fail(const std::string& path) {
  std::perror(path.c_str());
  std::fputs("The archive's files must stay together. To run a program from elsewhere, link to it.\n", stderr);
  return cannot_start;
}

}  // namespace

int main(int argc, char** argv) {
  // Unlike /proc/self/exe, this works where /proc is not mounted.
  // NOLINTNEXTLINE(performance-no-int-to-ptr): getauxval returns the address as a number
  const char* started = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  std::array<char, PATH_MAX> resolved{};
  if (::realpath(started, resolved.data()) == nullptr) return fail(started);
  const std::string self = resolved.data();
  const std::string name = self.substr(self.rfind('/') + 1);
  const std::string top = self.substr(0, self.rfind('/')) + "/..";

  // This is a link to the loader. The process takes its name from it, so ps and pgrep show the program's name.
  const std::string loader = top + "/libexec/loader/" + name;
  // The loader replaces $ORIGIN by the program's folder. A path in its place would be split at each colon.
  std::vector<std::string> words{loader, "--inhibit-cache", "--library-path", "$ORIGIN/../lib", "--argv0", name};
  words.push_back(top + "/libexec/" + name);

  std::vector<char*> arguments;
  arguments.reserve(words.size() + static_cast<std::size_t>(argc) + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  for (int index = 1; index < argc; ++index) arguments.push_back(argv[index]);
  arguments.push_back(nullptr);

  find_public_cas();
  ::execv(loader.c_str(), arguments.data());
  return fail(loader);
}
