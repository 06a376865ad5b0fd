#include "common/strings/java_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>

#include "common/resources/large_work.h"
#include "common/strings/java_regex_syntax.h"
#include "common/strings/text.h"

namespace barnabas {
namespace {

constexpr std::uint32_t kMaxSteps = 1'000'000;
constexpr std::uint32_t kMaxHeapKib = 8 * 1024;
constexpr std::uint64_t kMaxUnwatchedBytes = 50'000'000;  // that a search may pass over
constexpr std::chrono::seconds kMaxWatchedTime(1);        // of the processor

// Frees a compiled pattern, and keeps its text until then.
struct CodeOwner {
  std::string pattern;
  void operator()(pcre2_code* code) const { pcre2_code_free(code); }
};

PCRE2_SPTR units_of(std::string_view text) {
  return reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data());
}

std::string pcre_message(int code) {
  std::array<PCRE2_UCHAR, 256> text{};
  pcre2_get_error_message(code, text.data(), text.size());
  return reinterpret_cast<const char*>(text.data());
}

Result<std::shared_ptr<const pcre2_code>, std::string> compile_pcre(std::string_view pattern,
                                                                    std::uint32_t options = 0) {
  int error = 0;
  PCRE2_SIZE place = 0;
  pcre2_code* code = pcre2_compile(units_of(pattern), pattern.size(),
                                   PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | options, &error, &place, nullptr);
  if (code == nullptr) return unexpected(pcre_message(error));
  return std::shared_ptr<const pcre2_code>(code, CodeOwner{std::string(pattern)});
}

// The searches of one pattern in one text. PCRE2 counts the steps anew at each start in the text, and a step
// can pass over the whole text. So a search first gets only as many steps as are sure to be quick. If they
// do not suffice, it is repeated with a copy of the pattern that watches the time.
class Search {
 public:
  Search(const std::shared_ptr<const pcre2_code>& code, std::string_view text)
      : code_(*code),
        pattern_(std::get_deleter<CodeOwner>(code)->pattern),
        text_(text),
        found_(pcre2_match_data_create_from_pattern(&code_, nullptr), pcre2_match_data_free),
        limits_(pcre2_match_context_create(nullptr), pcre2_match_context_free) {
    pcre2_set_callout(limits_.get(), watch, this);
    pcre2_set_heap_limit(limits_.get(), kMaxHeapKib);
  }

  Result<bool, std::string> find(std::size_t from, std::uint32_t options) {
    const auto run = [&](const pcre2_code& code, std::uint64_t steps) {
      pcre2_set_match_limit(limits_.get(),
                            static_cast<std::uint32_t>(std::min<std::uint64_t>(steps, kMaxSteps)));
      return pcre2_match(&code, units_of(text_), text_.size(), from, options, found_.get(), limits_.get());
    };
    std::uint32_t own = 0;
    pcre2_pattern_info(&code_, PCRE2_INFO_ALLOPTIONS, &own);
    const std::uint64_t starts = ((own | options) & PCRE2_ANCHORED) != 0 ? 1 : text_.size() + 1;
    const std::uint64_t quick_steps = kMaxUnwatchedBytes / (text_.size() + 32);
    const std::uint64_t steps = quick_steps / starts;
    int outcome = steps == 0 || watched_ ? PCRE2_ERROR_MATCHLIMIT : run(code_, steps);
    if (outcome == PCRE2_ERROR_MATCHLIMIT && steps < kMaxSteps && prepare_watching())
      outcome = run(*watched_, watches_items_ ? kMaxSteps : quick_steps);
    if (outcome == PCRE2_ERROR_CALLOUT) return unexpected(std::string("time limit exceeded"));
    if (outcome < 0 && outcome != PCRE2_ERROR_NOMATCH) return unexpected(pcre_message(outcome));
    return outcome >= 0;
  }
  std::size_t begin() const { return pcre2_get_ovector_pointer(found_.get())[0]; }
  std::size_t end() const { return pcre2_get_ovector_pointer(found_.get())[1]; }

  // Appends the replacement of the last match.
  Result<void, std::string> expand(std::string_view replacement, std::string& out) const {
    while (!replacement.empty()) {
      const char letter = replacement.front();
      replacement.remove_prefix(1);
      if (letter == '$') {
        const int group = take_group(replacement);
        if (group < 0) return unexpected(std::string("the replacement names a group that does not exist"));
        const PCRE2_SIZE* ends = pcre2_get_ovector_pointer(found_.get()) + std::ptrdiff_t{2} * group;
        if (ends[0] != PCRE2_UNSET) out += text_.substr(ends[0], ends[1] - ends[0]);
      } else if (letter != '\\') {
        out += letter;
      } else if (replacement.empty()) {
        return unexpected(std::string("the replacement ends with a backslash"));
      } else {
        out += replacement.front();
        replacement.remove_prefix(1);
      }
    }
    return {};
  }

 private:
  // A pattern that is too large for a call before each item gets one at each start. False if that fails, too.
  bool prepare_watching() {
    if (watched_) return true;
    watched_ = compile_pcre(pattern_, PCRE2_AUTO_CALLOUT).value_or(nullptr);
    watches_items_ = watched_ != nullptr;
    std::size_t start = 0;  // after the verbs that set options
    while (pattern_.substr(start).starts_with("(*")) start = pattern_.find(')', start) + 1;
    if (!watches_items_)
      watched_ = compile_pcre(std::string(pattern_).insert(start, "(?C)")).value_or(nullptr);
    began_ = thread_cpu_time();
    return watched_ != nullptr;
  }

  static int watch(pcre2_callout_block*, void* data) {
    Search& search = *static_cast<Search*>(data);
    const bool is_late = (!search.watches_items_ || ++search.items_ % 256 == 0) &&
                         thread_cpu_time() - search.began_ > kMaxWatchedTime;
    return is_late || !LargeWork::note(0) ? PCRE2_ERROR_CALLOUT : 0;
  }

  // Takes "{name}", or as many digits as still name a group. Negative if there is no such group.
  int take_group(std::string_view& rest) const {
    if (const auto close = rest.find('}'); rest.starts_with('{') && close != std::string_view::npos) {
      const std::string name(rest.substr(1, close - 1));
      rest.remove_prefix(close + 1);
      return pcre2_substring_number_from_name(&code_, units_of(name));
    }
    const auto count = static_cast<int>(pcre2_get_ovector_count(found_.get()));
    int group = -1;
    for (; !rest.empty() && rest.front() >= '0' && rest.front() <= '9'; rest.remove_prefix(1)) {
      const int longer = std::max(group, 0) * 10 + (rest.front() - '0');
      if (longer >= count) break;
      group = longer;
    }
    return group;
  }

  const pcre2_code& code_;
  const std::string_view pattern_;
  std::shared_ptr<const pcre2_code> watched_;
  bool watches_items_ = false;
  std::chrono::nanoseconds began_{};
  std::uint32_t items_ = 0;
  const std::string_view text_;
  const std::unique_ptr<pcre2_match_data, decltype(&pcre2_match_data_free)> found_;
  const std::unique_ptr<pcre2_match_context, decltype(&pcre2_match_context_free)> limits_;
};

// `change` is an extended replacement of PCRE2, which has the tables of Unicode.
std::string substitute(std::string_view text, std::string_view pattern, std::string_view change) {
  std::string out(2 * text.size() + 1, '\0');
  PCRE2_SIZE size = out.size();
  const int outcome =
      pcre2_substitute(compile_pcre(pattern)->get(), units_of(text), text.size(), 0,
                       PCRE2_SUBSTITUTE_GLOBAL | PCRE2_SUBSTITUTE_EXTENDED, nullptr, nullptr,
                       units_of(change), change.size(), reinterpret_cast<PCRE2_UCHAR*>(out.data()), &size);
  return outcome < 0 ? std::string(text) : out.substr(0, size);
}

}  // namespace

Result<JavaRegex, std::string> JavaRegex::compile(std::string_view pattern) {
  const auto translated = pcre_pattern_of(pattern);
  if (!translated) return unexpected(translated.error());
  auto code = compile_pcre(*translated);
  if (!code) return unexpected(std::move(code.error()));
  return JavaRegex(std::move(*code));
}

Result<bool, std::string> JavaRegex::matches(std::string_view text) const {
  return Search(code_, text).find(0, PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

Result<bool, std::string> JavaRegex::occurs_in(std::string_view text) const {
  return Search(code_, text).find(0, 0);
}

Result<std::string, std::string> JavaRegex::replace(std::string_view text, std::string_view replacement,
                                                    Replace which) const {
  Search search(code_, text);
  std::string out;
  std::size_t copied = 0;
  for (std::size_t from = 0; from <= text.size();) {
    const auto found = search.find(from, 0);
    if (!found) return unexpected(found.error());
    if (!*found) break;
    out += text.substr(copied, search.begin() - copied);
    if (auto done = search.expand(replacement, out); !done) return unexpected(std::move(done.error()));
    from = copied = search.end();
    if (which == Replace::kFirst) break;
    // After an empty match, the search goes on at the next character.
    if (search.begin() == search.end()) ++from;
    while (from < text.size() && (text[from] & 0xC0) == 0x80) ++from;
  }
  return concat(out, text.substr(copied));
}

int JavaRegex::group_count() const {
  std::uint32_t count = 0;
  pcre2_pattern_info(code_.get(), PCRE2_INFO_CAPTURECOUNT, &count);
  return static_cast<int>(count);
}

std::string unicode_lower_case(std::string_view text) {
  // Two letters have no single counterpart: the dotted I, and a sigma at the end of a word.
  const std::string prepared =
      substitute(substitute(text, "\u0130", "i\u0307"), "(?<=\\p{L&})\u03A3(?!\\p{L&})", "\u03C2");
  return substitute(prepared, "\\p{Lu}+", "\\L$0");
}

std::string unicode_upper_case(std::string_view text) {
  // The sharp s and the dotless i have no counterpart in the tables.
  return substitute(substitute(substitute(text, "\u00DF", "SS"), "\u0131", "I"), "\\p{Ll}+", "\\U$0");
}

}  // namespace barnabas
