#include "apps/scram_user.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <iostream>

#include "apps/command_line.h"
#include "common/encoding/text_encoding.h"
#include "proxy/login/scram_users.h"

namespace barnabas::apps {
namespace {

// A terminal does not show the password while it is typed.
std::string read_password() {
  termios before{};
  const bool is_terminal = ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (is_terminal) {
    std::fputs("Password: ", stderr);
    termios silent = before;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
  }
  std::string password;
  std::getline(std::cin, password);
  if (is_terminal) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    std::fputs("\n", stderr);
  }
  return password;
}

}  // namespace

int print_scram_user(std::span<const std::string> words) {
  if (words.size() != 2 || words[1].empty() || words[1].find_first_of("\r\n") != std::string::npos) {
    std::fprintf(stderr, "%s needs the name of a user after it, and nothing else\n", kScramUserOption);
    return kBadUsage;
  }
  const auto text = text_of_file(read_password());
  if (!text) {
    std::fprintf(stderr, "The password %s.\n", text.error().c_str());
    return kBadUsage;
  }
  const std::string password = text->substr(0, text->size() - text->ends_with('\r'));
  if (password.empty()) {
    std::fputs("The password is missing: it is read from the standard input.\n", stderr);
    return kBadUsage;
  }
  for (const auto hash : {security::ScramHash::kSha256, security::ScramHash::kSha512})
    std::printf("%s\n", proxy::scram_user_line(hash, words[1], password).c_str());
  return EXIT_SUCCESS;
}

}  // namespace barnabas::apps
