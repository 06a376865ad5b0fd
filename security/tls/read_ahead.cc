#include "security/tls/read_ahead.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <new>

namespace barnabas::security {
namespace {

class ReadAhead {
 public:
  explicit ReadAhead(int socket) : socket_(socket) {}

  static const BIO_METHOD* method() {
    static const BIO_METHOD* const made = [] {
      BIO_METHOD* kind = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "read-ahead");
      if (kind == nullptr) throw std::bad_alloc();
      BIO_meth_set_read_ex(kind, read);
      BIO_meth_set_ctrl(kind, control);
      BIO_meth_set_destroy(kind, destroy);
      return kind;
    }();
    return made;
  }

 private:
  static constexpr std::size_t kBytes = 64 * 1024;

  static ReadAhead& of(BIO* source) { return *static_cast<ReadAhead*>(BIO_get_data(source)); }

  static int read(BIO* source, char* into, std::size_t room, std::size_t* copied) {
    ReadAhead& self = of(source);
    if (self.unread() == 0 && !self.receive(source)) return 0;
    *copied = std::min(room, self.unread());
    std::memcpy(into, self.buffer_.get() + self.begin_, *copied);
    self.begin_ += *copied;
    if (self.unread() == 0) self.buffer_.reset();
    return 1;
  }

  static long control(BIO* source, int command, long /*number*/, void* /*pointer*/) {
    if (command == BIO_CTRL_PENDING) return static_cast<long>(of(source).unread());
    return command == BIO_CTRL_EOF && of(source).has_ended_ ? 1 : 0;
  }

  static int destroy(BIO* source) {
    delete &of(source);
    return 1;
  }

  std::size_t unread() const { return end_ - begin_; }

  // Returns false if nothing has arrived. OpenSSL finds the reason in errno and in the flags of `source`.
  bool receive(BIO* source) {
    BIO_clear_retry_flags(source);
    buffer_ = std::make_unique_for_overwrite<char[]>(kBytes);
    ssize_t got = 0;
    do {
      got = ::recv(socket_, buffer_.get(), kBytes, 0);
    } while (got < 0 && errno == EINTR);
    if (got > 0) {
      begin_ = 0;
      end_ = static_cast<std::size_t>(got);
      return true;
    }
    const int error = got < 0 ? errno : 0;
    buffer_.reset();
    has_ended_ = got == 0;
    if (error == EAGAIN) BIO_set_retry_read(source);
    errno = error;
    return false;
  }

  const int socket_;
  std::unique_ptr<char[]> buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  bool has_ended_ = false;
};

}  // namespace

BioPtr read_ahead_of(int socket) {
  auto state = std::make_unique<ReadAhead>(socket);
  BioPtr source(BIO_new(ReadAhead::method()));
  if (!source) return nullptr;
  BIO_set_data(source.get(), state.release());
  BIO_set_init(source.get(), 1);
  return source;
}

}  // namespace barnabas::security
