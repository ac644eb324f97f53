#include "process/socket_handover.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cstring>

namespace hexad::process {
namespace {

// `attach` is bind or connect.
UniqueFd UnixSocketAt(const std::string& address, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  ("hexad-handover/" + address).copy(name.sun_path + 1, sizeof(name.sun_path) - 1);
  UniqueFd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd.is_open() && attach(fd.get(), reinterpret_cast<const sockaddr*>(&name), sizeof(name)) != 0)
    fd.Reset();
  return fd;
}

// An abstract socket has no permissions.
bool PeerIsThisUser(int link) {
  ucred peer{};
  socklen_t size = sizeof(peer);
  return getsockopt(link, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == geteuid();
}

// One byte, and room for exactly one descriptor.
struct DescriptorMessage {
  DescriptorMessage() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = CMSG_LEN(sizeof(int));
  }
  DescriptorMessage(const DescriptorMessage&) = delete;  // it points into itself
  DescriptorMessage& operator=(const DescriptorMessage&) = delete;

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr header{};
};

}  // namespace

UniqueFd ListenForHandovers(const std::string& address) {
  UniqueFd listener = UnixSocketAt(address, bind);
  if (listener.is_open() && listen(listener.get(), SOMAXCONN) != 0) listener.Reset();
  return listener;
}

UniqueFd HandOver(int client, const std::string& address) {
  UniqueFd link = UnixSocketAt(address, connect);
  if (!link.is_open() || !PeerIsThisUser(link.get())) return {};
  DescriptorMessage message;
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_len = CMSG_LEN(sizeof(client));
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(rights), &client, sizeof(client));
  if (sendmsg(link.get(), &message.header, MSG_NOSIGNAL) != 1) link.Reset();
  return link;
}

UniqueFd ReceiveHandover(int link) {
  pollfd readable{.fd = link, .events = POLLIN, .revents = 0};
  if (!PeerIsThisUser(link) || TEMP_FAILURE_RETRY(poll(&readable, 1, 1000)) != 1) return {};
  DescriptorMessage message;
  if (recvmsg(link, &message.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) != 1) return {};
  const cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  int client = -1;
  if (rights != nullptr && rights->cmsg_type == SCM_RIGHTS)
    std::memcpy(&client, CMSG_DATA(rights), sizeof(client));
  return UniqueFd(client);
}

bool HasProxyLeft(int link) {
  char byte = 0;
  return recv(link, &byte, 1, MSG_DONTWAIT) == 0;
}

}  // namespace hexad::process
