// The events of the console's pages: all get the same, and nobody waits for a page that does not
// read.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <nlohmann/json.hpp>
#include <thread>

#include "cli/console/event_hub.h"

namespace hexad::console {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Optional;

class EventHubTest : public testing::Test {
 protected:
  EventHub::PagePtr Open(const std::string& greeting = "hello ") {
    auto page = hub_.Join(0);
    EXPECT_TRUE(page.ok()) << page.status();
    hub_.Greet(*page, greeting);
    return *page;
  }

  EventHub hub_;
};

TEST(EventTextTest, IsOneLineOfJsonWhateverUsersWrote) {
  EXPECT_EQ(EventText("ran", 812, {{"says", "a\nb\n\ndata: {}"}}),
            "event: ran\nid: 812\ndata: {\"says\":\"a\\nb\\n\\ndata: {}\"}\n\n");
  EXPECT_THAT(EventText("ran", 1, {{"says", "\xff"}}), HasSubstr("\xef\xbf\xbd"));
}

TEST_F(EventHubTest, AllPagesGetTheSameAfterTheirGreeting) {
  const auto first = Open("one ");
  hub_.Publish("a ");
  const auto second = Open("two ");
  hub_.Publish("b ");
  EXPECT_THAT(first->Take(), Optional(std::string("one a b ")));
  EXPECT_THAT(second->Take(), Optional(std::string("two b ")));
}

TEST_F(EventHubTest, APageThatWasNotGreetedGetsNothing) {
  const auto page = hub_.Join(42);
  ASSERT_TRUE(page.ok());
  EXPECT_EQ((*page)->since(), 42);
  hub_.Publish("a ");
  EXPECT_THAT(hub_.Newcomers(), ElementsAre(*page));
  hub_.Greet(*page, "hello ");
  EXPECT_THAT(hub_.Newcomers(), IsEmpty());
  EXPECT_THAT((*page)->Take(), Optional(std::string("hello ")));
}

TEST_F(EventHubTest, APageThatDoesNotReadIsDroppedAndTheOthersGoOn) {
  const auto deaf = Open();
  const auto other = Open();
  const std::string event(64 << 10, 'x');
  for (size_t sent = 0; sent <= PageQueue::kMostBytes; sent += event.size()) {
    hub_.Publish(event);
    EXPECT_TRUE(other->Take().has_value());
  }
  EXPECT_TRUE(deaf->closed());
  EXPECT_EQ(deaf->Take(), std::nullopt);
  EXPECT_FALSE(other->closed());
}

TEST_F(EventHubTest, TheNinthPageIsToldWhy) {
  std::vector<EventHub::PagePtr> pages;
  pages.reserve(EventHub::kMostPages);
  for (size_t i = 0; i < EventHub::kMostPages; ++i) pages.push_back(Open());
  const auto refused = hub_.Join(0);
  EXPECT_TRUE(absl::IsResourceExhausted(refused.status())) << refused.status();
  EXPECT_THAT(refused.status().message(), HasSubstr("8 pages"));
  pages.pop_back();
  EXPECT_TRUE(hub_.Join(0).ok());
}

TEST_F(EventHubTest, WhoWatchesSleepsUntilAPageIsOpen) {
  std::atomic<bool> open = false;
  std::thread watcher([&] {
    EXPECT_TRUE(hub_.WaitForPages());
    EXPECT_TRUE(open);
  });
  open = true;
  const auto page = hub_.Join(0);
  watcher.join();
}

TEST_F(EventHubTest, AClosedHubEndsEveryStreamAndWait) {
  const auto page = Open();
  EXPECT_TRUE(page->Take().has_value());
  std::thread reader([&] { EXPECT_EQ(page->Take(), std::nullopt); });
  hub_.Close();
  reader.join();
  EXPECT_FALSE(hub_.WaitForPages());
}

}  // namespace
}  // namespace hexad::console
