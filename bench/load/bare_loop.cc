// A broker without any work of its own: it makes only the system calls that the load of applications needs.
// Its CPU time is the limit for a broker with the same design.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <random>
#include <system_error>
#include <thread>
#include <vector>

#include "bench/load/client.h"
#include "bench/load/runs.h"
#include "common/strings/text.h"

namespace barnabas::bench {
namespace {

constexpr int kBareClients = 4;  // producers, and as many consumers
constexpr std::size_t kBareHeadBytes = 61, kBareRecordBytes = 1045;

template <class Number>
Number done_or_thrown(Number result, const char* call) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), call);
  return result;
}

// A message is the number of its batches, their list, and their bytes, which have no meaning.
struct BareBatch {
  std::int32_t partition = 0;
  std::int32_t bytes = 0;
};
using BareBatches = std::vector<BareBatch>;

std::size_t total_bytes(const BareBatches& batches) {
  std::size_t bytes = 0;
  for (const BareBatch& batch : batches) bytes += static_cast<std::size_t>(batch.bytes);
  return bytes;
}

// The blocking sockets of one thread. Each has at most one message under way.
class BareSockets {
 public:
  using Take = std::function<void(const BareBatches&)>;

  void add(int socket, Take take) {
    epoll_event event{.events = EPOLLIN, .data = {.fd = socket}};
    done_or_thrown(::epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event), "epoll_ctl");
    takers_[socket] = std::move(take);
  }
  void serve(int timeout_ms) {
    std::array<epoll_event, 64> events;
    const int count = ::epoll_wait(epoll_, events.data(), events.size(), timeout_ms);
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(count, 0))))
      takers_.at(event.data.fd)(receive(event.data.fd));
  }
  void send(int socket, const BareBatches& batches) {
    std::size_t count = batches.size();
    std::array<iovec, 3> parts{{{&count, sizeof count},
                                {const_cast<BareBatch*>(batches.data()), count * sizeof(BareBatch)},
                                {bytes(total_bytes(batches)), total_bytes(batches)}}};
    msghdr message{};
    message.msg_iov = parts.data();
    message.msg_iovlen = parts.size();
    done_or_thrown(::sendmsg(socket, &message, 0), "sendmsg");
  }
  std::uint8_t* bytes(std::size_t size) {
    if (buffer_.size() < size) buffer_.resize(size);
    return buffer_.data();
  }

 private:
  BareBatches receive(int socket) {
    std::size_t have = 0;
    const auto need = [&](std::size_t size) {
      while (have < size) {
        std::uint8_t* const start = bytes(size);
        const iovec rest{start + have, buffer_.size() - have};
        have += static_cast<std::size_t>(done_or_thrown(::readv(socket, &rest, 1), "readv"));
      }
    };
    std::size_t count = 0;
    need(sizeof count);
    std::memcpy(&count, buffer_.data(), sizeof count);
    BareBatches batches(count);
    need(sizeof count + count * sizeof(BareBatch));
    std::copy_n(buffer_.data() + sizeof count, count * sizeof(BareBatch),
                reinterpret_cast<std::uint8_t*>(batches.data()));
    need(sizeof count + count * sizeof(BareBatch) + total_bytes(batches));
    return batches;
  }

  const int epoll_ = done_or_thrown(::epoll_create1(0), "epoll_create1");
  std::map<int, Take> takers_;
  std::vector<std::uint8_t> buffer_ = std::vector<std::uint8_t>(1 << 20);
};

// Returns both ends of a TCP connection on loopback.
std::pair<int, int> bare_connection() {
  sockaddr_in address{
      .sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  auto* const general = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = done_or_thrown(::socket(AF_INET, SOCK_STREAM, 0), "socket");
  const int near = done_or_thrown(::socket(AF_INET, SOCK_STREAM, 0), "socket");
  done_or_thrown(::bind(listener, general, size), "bind");
  done_or_thrown(::listen(listener, 1), "listen");
  done_or_thrown(::getsockname(listener, general, &size), "getsockname");
  done_or_thrown(::connect(near, general, size), "connect");
  const int far = done_or_thrown(::accept(listener, nullptr, nullptr), "accept");
  ::close(listener);
  const int on = 1;
  for (const int end : {near, far}) ::setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return {near, far};
}

// One thread that leads some partitions, and follows those of all other nodes.
class BareNode {
 public:
  BareNode(const std::string& prefix, std::int64_t partitions, bool syncs) {
    for (std::int64_t number = 0; number < partitions; ++number)
      logs_.push_back(open(concat(prefix, number)));
    if (syncs) journal_ = open(concat(prefix, "journal"));
  }

  void add_producer(int socket) {
    sockets_.add(socket, [this, socket](const BareBatches& batches) {
      append(batches);
      for (Reader& follower : followers_) follower.add(batches);
      produced_.push_back({++requests_, socket, batches});
    });
  }
  void add_consumer(int socket) { add_reader(consumers_, socket); }
  void add_follower(int socket) { add_reader(followers_, socket); }
  void add_leader(int socket) {
    sockets_.add(socket, [this, socket](const BareBatches& batches) {
      append(batches);
      leaders_to_ask_.push_back(socket);
    });
    leaders_to_ask_.push_back(socket);
  }

  // Returns the CPU seconds of the thread between the two times.
  double run(double from, double until) {
    double before = 0;
    for (double now = now_seconds(); now < until; now = now_seconds()) {
      if (now >= from && before == 0) before = cpu_seconds();
      sockets_.serve(100);
      answer();
    }
    return cpu_seconds() - before;
  }

 private:
  struct File {
    int fd = -1;
    off_t size = 0;
  };
  struct Reader {
    void add(const BareBatches& batches) { unread.insert(unread.end(), batches.begin(), batches.end()); }

    int socket = -1;
    bool waits = false;
    BareBatches unread = {};
    std::int64_t sent = 0, confirmed = 0;  // produce requests
  };
  struct Produced {
    std::int64_t number = 0;
    int socket = -1;
    BareBatches batches;
  };

  static File open(const std::string& path) {
    return {done_or_thrown(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0666), "open")};
  }
  static double cpu_seconds() {
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
  }
  void add_reader(std::deque<Reader>& readers, int socket) {
    sockets_.add(socket, [&reader = readers.emplace_back(Reader{socket})](const BareBatches&) {
      reader.waits = true;
      reader.confirmed = reader.sent;
    });
  }
  void write(File& file, std::size_t size) {
    const iovec all{sockets_.bytes(size), size};
    file.size += done_or_thrown(::pwritev(file.fd, &all, 1, file.size), "pwritev");
  }
  void append(const BareBatches& batches) {
    for (const BareBatch& batch : batches)
      write(logs_.at(static_cast<std::size_t>(batch.partition)), static_cast<std::size_t>(batch.bytes));
    unsynced_bytes_ += total_bytes(batches);
  }
  void answer(std::deque<Reader>& readers) {
    // A response must fit into the socket, or two nodes could wait for each other.
    constexpr std::ptrdiff_t kMaxBatches = 32;
    for (Reader& reader : readers) {
      if (!reader.waits || reader.unread.empty()) continue;
      const auto end = reader.unread.begin() + std::min(std::ssize(reader.unread), kMaxBatches);
      sockets_.send(reader.socket, {reader.unread.begin(), end});
      reader.unread.erase(reader.unread.begin(), end);
      reader.waits = false;
      if (reader.unread.empty()) reader.sent = requests_;
    }
  }
  void answer() {
    answer(followers_);
    if (journal_.fd >= 0 && unsynced_bytes_ > 0) {
      write(journal_, std::exchange(unsynced_bytes_, 0));
      done_or_thrown(::fdatasync(journal_.fd), "fdatasync");
    }
    for (const int leader : std::exchange(leaders_to_ask_, {})) sockets_.send(leader, {});
    std::int64_t committed = requests_;
    for (const Reader& follower : followers_) committed = std::min(committed, follower.confirmed);
    for (; !produced_.empty() && produced_.front().number <= committed; produced_.pop_front()) {
      sockets_.send(produced_.front().socket, {});
      for (const BareBatch& batch : produced_.front().batches)
        consumers_[static_cast<std::size_t>(batch.partition % kBareClients)].unread.push_back(batch);
    }
    answer(consumers_);
  }

  BareSockets sockets_;
  std::vector<File> logs_;
  File journal_;
  std::size_t unsynced_bytes_ = 0;
  std::deque<Reader> consumers_, followers_;
  std::vector<int> leaders_to_ask_;
  std::deque<Produced> produced_;
  std::int64_t requests_ = 0;
};

// All producers and consumers, on one thread.
class BareClients {
 public:
  explicit BareClients(std::deque<BareNode>& nodes) : nodes_(nodes.size()) {
    for (int client = 0; client < kBareClients; ++client) {
      for (BareNode& node : nodes) {
        const auto writes = bare_connection(), reads = bare_connection();
        node.add_producer(writes.second);
        node.add_consumer(reads.second);
        sockets_.add(writes.first, [&producer = producers_.emplace_back(Producer{writes.first})](
                                       const BareBatches&) { producer.is_busy = false; });
        sockets_.add(reads.first, [this, socket = reads.first](const BareBatches& batches) {
          read_ += (total_bytes(batches) - batches.size() * kBareHeadBytes) / kBareRecordBytes;
          sockets_.send(socket, {});
        });
        sockets_.send(reads.first, {});
      }
    }
  }

  // A producer sends all its records when the oldest has lingered. Returns the records that were read between
  // the two times.
  std::size_t run(const Arguments& arguments, double from, double until) {
    const double begin = now_seconds(), linger = static_cast<double>(arguments.number("linger")) / 1000;
    const auto rate = static_cast<double>(arguments.number("rate"));
    std::uniform_int_distribution<std::int32_t> partitions(
        0, static_cast<std::int32_t>(arguments.number("active") - 1));
    std::minstd_rand random(1);
    std::size_t made = 0, read_before = 0;
    for (double now = begin; now < until; now = now_seconds()) {
      if (now < from) read_before = read_;
      for (; static_cast<double>(made) < (now - begin) * rate; ++made) {
        const std::int32_t partition = partitions(random);
        Producer& producer =
            producers_[made % kBareClients * nodes_ + static_cast<std::size_t>(partition) % nodes_];
        if (producer.records.empty()) producer.due = now + linger;
        ++producer.records[partition];
      }
      for (Producer& producer : producers_)
        if (!producer.is_busy && !producer.records.empty() && producer.due <= now) send(producer);
      sockets_.serve(1);
    }
    return read_ - read_before;
  }

 private:
  // Of one client to one node.
  struct Producer {
    int socket = -1;
    bool is_busy = false;
    double due = 0;
    std::map<std::int32_t, std::size_t> records = {};  // by partition
  };

  void send(Producer& producer) {
    BareBatches batches;
    for (const auto& [partition, count] : std::exchange(producer.records, {}))
      batches.push_back({partition, static_cast<std::int32_t>(kBareHeadBytes + count * kBareRecordBytes)});
    sockets_.send(producer.socket, batches);
    producer.is_busy = true;
  }

  const std::size_t nodes_;
  BareSockets sockets_;
  std::deque<Producer> producers_;
  std::size_t read_ = 0;
};

}  // namespace

// The descriptors stay open until the program ends.
void run_bare_loop(const Arguments& arguments) {
  std::deque<BareNode> nodes;
  for (std::int64_t node = 0; node < arguments.number("nodes"); ++node)
    nodes.emplace_back(concat(arguments.text("folder"), '/', node, '-'), arguments.number("active"),
                       arguments.text("flush") == "group");
  for (BareNode& leader : nodes) {
    for (BareNode& follower : nodes) {
      if (&leader == &follower) continue;
      const auto [near, far] = bare_connection();
      leader.add_follower(near);
      follower.add_leader(far);
    }
  }
  BareClients clients(nodes);
  const double from = now_seconds() + static_cast<double>(arguments.number("warm-up"));
  const double until = from + static_cast<double>(arguments.number("seconds"));
  std::vector<std::future<double>> threads;
  threads.reserve(nodes.size());
  for (BareNode& node : nodes)
    threads.push_back(std::async(std::launch::async, [&node, from, until] { return node.run(from, until); }));
  Figures figures;
  figures.set("records", static_cast<double>(clients.run(arguments, from, until)));
  double cpu_seconds = 0;
  for (auto& thread : threads) cpu_seconds += thread.get();
  figures.set("cpu_seconds", cpu_seconds);
  figures.print();
}

}  // namespace barnabas::bench
