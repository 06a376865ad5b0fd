// The program. apps/command_line.cc has its commands.
#include "apps/command_line.h"
#include "common/resources/allocator.h"
#include "security/kerberos/environment.h"

int main(int argc, char** argv) {
  barnabas::limit_thread_caches();
  barnabas::security::choose_kerberos_files();
  return barnabas::apps::run_program({argv, static_cast<std::size_t>(argc)});
}
