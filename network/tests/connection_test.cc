// Framing, response order and completion over real sockets.
#include <fcntl.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "network/tests/support.h"

namespace barnabas::network {
namespace {

using std::chrono::milliseconds;

TEST(Connection, CallsOnSentAfterTheResponseIsSent) {
  struct Handler : TestHandler {
    void on_sent(std::int16_t tag, std::int64_t elapsed_ns) override { told.set_value({tag, elapsed_ns}); }
    std::promise<std::pair<std::int16_t, std::int64_t>> told;
  } handler;
  SlotBox box;
  handler.on_frame_do = [&](Connection&, SharedBytes, ResponseSlot slot) { box.put(std::move(slot)); };
  TestServer server(handler);
  auto client = server.connect();
  client.send_frame("a");
  ResponseSlot first = box.take();
  first.send(Payload::own(Buffer{'x'}), 7);
  EXPECT_EQ(client.read_frame(), "x");
  const auto [tag, elapsed_ns] = handler.told.get_future().get();
  EXPECT_EQ(tag, 7);
  EXPECT_GT(elapsed_ns, 0);
  EXPECT_LT(elapsed_ns, 10'000'000'000);
}

TEST(Connection, DeliversNoRequestDuringAPause) {
  TestHandler handler;
  handler.on_frame_do = [](Connection&, SharedBytes frame, ResponseSlot slot) {
    if (frame.size() == 1) return slot.send_nothing(milliseconds(200));
    slot.send(Payload(std::move(frame)));
  };
  TestServer server(handler);
  auto client = server.connect();
  const auto began = std::chrono::steady_clock::now();
  client.send(framed("a") + framed("bc"));
  EXPECT_EQ(client.read_frame(), "bc");
  EXPECT_GE(std::chrono::steady_clock::now() - began, milliseconds(190));
}

TEST(Connection, AnswersFramesAndReportsAddresses) {
  TestHandler handler;
  ConnectionInfo seen;
  handler.on_open_do = [&](Connection& connection) { seen = connection.info(); };
  TestServer server(handler, {.name = "INTERNAL"});
  auto client = server.connect();
  ASSERT_TRUE(client.send_frame("hello"));
  EXPECT_EQ(client.read_frame(), "hello");
  EXPECT_GT(seen.id, 0u);
  EXPECT_EQ(seen.listener, "INTERNAL");
  EXPECT_EQ(seen.peer_address, "127.0.0.1");
  EXPECT_EQ(seen.peer_port, client.local_port());
  EXPECT_EQ(seen.local_address, "127.0.0.1");
  EXPECT_EQ(seen.local_port, server.port());
}

TEST(Connection, AcceptsFramesOneByteAtATime) {
  TestHandler handler;
  TestServer server(handler);
  auto client = server.connect();
  for (const char& byte : framed("slow") + framed("")) ASSERT_TRUE(client.send({&byte, 1}));
  EXPECT_EQ(client.read_frame(), "slow");
  EXPECT_EQ(client.read_frame(), "");
}

TEST(Connection, ManyFramesInOneWriteAreAnsweredInOrder) {
  TestHandler handler;
  TestServer server(handler);
  auto client = server.connect();
  std::string all;
  for (int number = 0; number < 1000; ++number) all += framed(std::to_string(number));
  ASSERT_TRUE(client.send(all));
  for (int number = 0; number < 1000; ++number) ASSERT_EQ(client.read_frame(), std::to_string(number));
}

TEST(Connection, LargeFramesBothWays) {
  TestHandler handler;
  TestServer server(handler);
  auto client = server.connect();
  for (const std::size_t size : {100'000u, 1'000'000u, 5'000'000u, 20'000'000u}) {
    std::string body(size, 'x');
    for (std::size_t at = 0; at < size; at += 997) body[at] = static_cast<char>(at);
    std::thread sender([&] { EXPECT_TRUE(client.send_frame(body)); });
    const auto answer = client.read_frame();
    sender.join();
    EXPECT_TRUE(answer == body) << size;
  }
}

TEST(Connection, DeliversTheNextRequestAfterTheResponseByDefault) {
  TestHandler handler;
  SlotBox slots;
  handler.on_frame_do = [&](Connection&, SharedBytes, ResponseSlot slot) { slots.put(std::move(slot)); };
  TestServer server(handler);
  auto client = server.connect();
  ASSERT_TRUE(client.send(framed("a") + framed("b")));
  ResponseSlot first = slots.take();
  std::this_thread::sleep_for(milliseconds(20));
  EXPECT_EQ(handler.frames(), 1);
  first.send(Payload::own(Buffer{'1'}));
  EXPECT_EQ(client.read_frame(), "1");
  slots.take().send(Payload::own(Buffer{'2'}));
  EXPECT_EQ(client.read_frame(), "2");
}

TEST(Connection, PipelinedResponsesAreSentInRequestOrder) {
  TestHandler handler;
  SlotBox slots;
  handler.on_frame_do = [&](Connection&, SharedBytes, ResponseSlot slot) { slots.put(std::move(slot)); };
  TestServer server(handler, {.max_in_flight = 3});
  auto client = server.connect();
  ASSERT_TRUE(client.send(framed("a") + framed("b") + framed("c") + framed("d")));
  ResponseSlot a = slots.take(), b = slots.take(), c = slots.take();
  std::this_thread::sleep_for(milliseconds(10));
  EXPECT_EQ(slots.size(), 0u) << "the fourth exceeds the in-flight limit";
  c.send(Payload::own(Buffer{'c'}));
  b.send_nothing();
  a.send(Payload::own(Buffer{'a'}));
  EXPECT_EQ(client.read_frame(), "a");
  EXPECT_EQ(client.read_frame(), "c");
  slots.take().send(Payload::own(Buffer{'d'}));
  EXPECT_EQ(client.read_frame(), "d");
}

TEST(Connection, HandlerMayTakeFurtherBufferedRequests) {
  TestHandler handler;
  std::vector<std::string> called;
  handler.on_frame_do = [&](Connection& connection, SharedBytes frame, ResponseSlot slot) {
    called.emplace_back(as_text(frame.view));
    std::vector<Request> together;
    while (as_text(connection.peek_next()).starts_with('+')) together.push_back(connection.take_next());
    // Answer in reverse order: the connection restores the request order.
    while (!together.empty()) {
      together.back().slot.send(Payload(std::move(together.back().frame)));
      together.pop_back();
    }
    slot.send(Payload(std::move(frame)));
  };
  TestServer server(handler);
  auto client = server.connect();
  const std::vector<std::string> bodies{"a", "+b", "+" + std::string(100'000, 'c'), "d", "+e"};
  std::string all;
  for (const auto& body : bodies) all += framed(body);
  ASSERT_TRUE(client.send(all + framed("+f").substr(0, 5)));  // "+f" lacks its last byte
  for (const auto& body : bodies) EXPECT_EQ(client.read_frame(), body);
  ASSERT_TRUE(client.send("f"));
  EXPECT_EQ(client.read_frame(), "+f");
  EXPECT_EQ(handler.frames(), static_cast<int>(called.size()));
  EXPECT_EQ(called.front(), "a");
  EXPECT_EQ(called.back(), "+f");
  EXPECT_EQ(server.listener->counters().frames_in, 6) << "taken frames count too";
}

TEST(Connection, PipeliningClientGetsAllResponses) {
  TestHandler handler;
  TestServer server(handler);
  auto client = server.connect();
  constexpr int kRequests = 3000;
  const std::jthread sender([&] {
    const std::string padding(16 * 1024, '.');
    for (int number = 0; number < kRequests; ++number)
      ASSERT_TRUE(client.send_frame(std::to_string(number) + padding));
  });
  for (int number = 0; number < kRequests; ++number) {
    const auto answer = client.read_frame();
    ASSERT_TRUE(answer);
    ASSERT_EQ(answer->substr(0, answer->find('.')), std::to_string(number));
  }
}

TEST(Connection, DeliversTheNextRequestAfterALargeResponseThatLeavesAtOnce) {
  TestHandler handler;
  SlotBox slots;
  handler.on_frame_do = [&](Connection&, SharedBytes frame, ResponseSlot slot) {
    if (as_text(frame.view) == "large") return slots.put(std::move(slot));
    slot.send(Payload(std::move(frame)));
  };
  // A blocking socket takes the whole response in one call, as a socket with a large buffer does.
  const auto blocking = [](int socket) {
    ::fcntl(socket, F_SETFL, 0);
    return std::make_unique<PlainTransport>(socket);
  };
  TestServer server(handler, {.make_transport = blocking});
  auto client = server.connect();
  ASSERT_TRUE(client.send(framed("large") + framed("next")));
  const std::string large(2 << 20, 'x');
  slots.take().send(Payload::own(Buffer(large.begin(), large.end())));
  EXPECT_TRUE(client.read_frame() == large);
  EXPECT_EQ(client.read_frame(), "next");
}

TEST(Connection, CompletionFromOtherThreadsKeepsOrder) {
  TestHandler handler;
  SlotBox slots;
  std::atomic<int> number{0};
  handler.on_frame_do = [&](Connection&, SharedBytes, ResponseSlot slot) { slots.put(std::move(slot)); };
  TestServer server(handler, {.max_in_flight = 16});
  auto client = server.connect();
  constexpr int kRequests = 400;
  std::thread sender([&] {
    for (int request = 0; request < kRequests; ++request) EXPECT_TRUE(client.send_frame("r"));
  });
  std::vector<std::thread> workers;
  std::mutex order;
  for (int worker = 0; worker < 4; ++worker) {
    workers.emplace_back([&] {
      for (;;) {
        std::unique_lock lock(order);
        if (number >= kRequests) return;
        const int mine = number++;
        ResponseSlot slot = slots.take();
        lock.unlock();
        const std::string text = std::to_string(mine);
        slot.send(Payload::own(Buffer(text.begin(), text.end())));
      }
    });
  }
  for (int request = 0; request < kRequests; ++request)
    ASSERT_EQ(client.read_frame(), std::to_string(request));
  for (auto& worker : workers) worker.join();
  sender.join();
}

TEST(Connection, HandlerMayAnswerAnotherConnectionsRequest) {
  TestHandler handler;
  SlotBox parked;
  handler.on_frame_do = [&](Connection&, SharedBytes frame, ResponseSlot slot) {
    if (as_text(frame.view) == "wait") return parked.put(std::move(slot));
    parked.take().send(Payload::own(Buffer{'w'}));
    slot.send(Payload::own(Buffer{'d'}));
  };
  TestServer server(handler, {}, {}, 1);  // both on one thread
  auto waiter = server.connect();
  auto waker = server.connect();
  for (int round = 0; round < 50; ++round) {
    ASSERT_TRUE(waiter.send_frame("wait"));
    ASSERT_TRUE(handler.wait_until([&] { return parked.size() == 1; }));
    ASSERT_TRUE(waker.send_frame("wake"));
    EXPECT_EQ(waiter.read_frame(), "w");
    EXPECT_EQ(waker.read_frame(), "d");
  }
}

TEST(Connection, DroppedSlotClosesTheConnection) {
  TestHandler handler;
  handler.on_frame_do = [](Connection&, SharedBytes, ResponseSlot) {};
  TestServer server(handler);
  auto client = server.connect();
  client.send_frame("lost");
  EXPECT_EQ(client.read_frame(), std::nullopt);
  ASSERT_TRUE(handler.wait_closed(1));
  EXPECT_EQ(handler.last_reason(), "a request was dropped without an answer");
}

TEST(Connection, CloseThroughASlotSendsEarlierResponsesFirst) {
  TestHandler handler;
  handler.on_frame_do = [](Connection&, SharedBytes frame, ResponseSlot slot) {
    if (as_text(frame.view) == "bad") return slot.close("it was bad");
    slot.send(Payload(std::move(frame)));
  };
  TestServer server(handler);
  auto client = server.connect();
  client.send(framed("good") + framed("bad"));
  EXPECT_EQ(client.read_frame(), "good");
  EXPECT_EQ(client.read_frame(), std::nullopt);
  ASSERT_TRUE(handler.wait_closed(1));
  EXPECT_EQ(handler.last_reason(), "it was bad");
}

TEST(Connection, HandlerMayCloseWithinItsCallbacks) {
  TestHandler handler;
  handler.on_frame_do = [](Connection& connection, SharedBytes, ResponseSlot slot) {
    connection.close("enough");
    slot.send(Payload::own(Buffer{'x'}));  // a no-op after close()
  };
  TestServer server(handler);
  auto client = server.connect();
  client.send(framed("a") + framed("b"));
  EXPECT_EQ(client.read_frame(), std::nullopt);
  ASSERT_TRUE(handler.wait_closed(1));
  EXPECT_EQ(handler.frames(), 1);
  handler.on_open_do = [](Connection& connection) { connection.close("not today"); };
  EXPECT_TRUE(server.connect().closed_within(milliseconds(5000)));
}

TEST(Connection, RequestsBeforeAHalfCloseAreAnswered) {
  TestHandler handler;
  SlotBox slots;
  handler.on_frame_do = [&](Connection&, SharedBytes, ResponseSlot slot) { slots.put(std::move(slot)); };
  TestServer server(handler);
  auto client = server.connect();
  client.send(framed("a") + framed("b"));
  client.half_close();
  slots.take().send(Payload::own(Buffer{'1'}));
  EXPECT_EQ(client.read_frame(), "1");
  slots.take().send(Payload::own(Buffer{'2'}));
  EXPECT_EQ(client.read_frame(), "2");
  EXPECT_EQ(client.read_frame(), std::nullopt);
  EXPECT_TRUE(handler.wait_closed(1));
}

TEST(Connection, SlotsAreNoOpsAfterThePeerDisconnects) {
  TestHandler handler;
  SlotBox slots;
  handler.on_frame_do = [&](Connection&, SharedBytes, ResponseSlot slot) { slots.put(std::move(slot)); };
  TestServer server(handler);
  auto client = server.connect();
  client.send_frame("a");
  ResponseSlot slot = slots.take();
  client.reset();
  EXPECT_TRUE(handler.wait_closed(1)) << "a reset is noticed while the request waits";
  slot.send(Payload::own(Buffer(100, 'x')));
  EXPECT_FALSE(slot.pending());
  EXPECT_TRUE(handler.wait_until([&] { return server.listener->counters().connections == 0; }));
}

TEST(Connection, SessionLivesAsLongAsTheConnection) {
  TestHandler handler;
  auto session = std::make_shared<int>(7);
  handler.on_open_do = [&](Connection& connection) { connection.session = session; };
  TestServer server(handler);
  {
    auto client = server.connect();
    client.send_frame("x");
    EXPECT_EQ(client.read_frame(), "x");
    EXPECT_EQ(session.use_count(), 2);
  }
  EXPECT_TRUE(handler.wait_until([&] { return session.use_count() == 1; }));
}

TEST(Connection, PostRunsOnTheConnectionsThread) {
  TestHandler handler;
  std::atomic<bool> same{false};
  handler.on_frame_do = [&](Connection& connection, SharedBytes, ResponseSlot slot) {
    const auto here = std::this_thread::get_id();
    connection.post([&, here, held = std::move(slot)]() mutable {
      same = std::this_thread::get_id() == here;
      held.send(Payload::own(Buffer{'p'}));
    });
  };
  TestServer server(handler);
  auto client = server.connect();
  client.send_frame("x");
  EXPECT_EQ(client.read_frame(), "p");
  EXPECT_TRUE(same);
}

TEST(Connection, CountsBytesAndFrames) {
  TestHandler handler;
  std::atomic<std::uint64_t> in{0};
  handler.on_frame_do = [&](Connection& connection, SharedBytes frame, ResponseSlot slot) {
    in = connection.bytes_in();
    slot.send(Payload(std::move(frame)));
  };
  TestServer server(handler);
  auto client = server.connect();
  client.send_frame("12345");
  client.read_frame();
  EXPECT_EQ(in, 9u);
  ASSERT_TRUE(handler.wait_until([&] { return server.listener->counters().bytes_out == 9; }));
  const auto counters = server.listener->counters();
  EXPECT_EQ(counters.bytes_in, 9);
  EXPECT_EQ(counters.frames_in, 1);
  EXPECT_EQ(counters.frames_out, 1);
  EXPECT_EQ(counters.accepted, 1);
  EXPECT_EQ(counters.connections, 1);
}

}  // namespace
}  // namespace barnabas::network
