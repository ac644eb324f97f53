#include "process/users/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <mutex>
#include <string>
#include <string_view>

namespace hexad::process {
namespace {

constexpr uint32_t kAllSocketStates = ~uint32_t{0};
constexpr uint32_t kLoopbackInterface = 1;  // in every network namespace

// Nothing if `bytes` is too short.
template <typename Struct>
std::optional<Struct> StructAt(std::string_view bytes, size_t offset = 0) {
  if (bytes.size() < offset + sizeof(Struct)) return std::nullopt;
  Struct value{};
  std::memcpy(&value, bytes.data() + offset, sizeof value);
  return value;
}

// Returns the reply's payload, which is empty after an error. The kernel replies during send().
template <typename Request>
std::string AskSocketDiag(int diag, const Request& request) {
  static std::mutex mutex;  // keeps a reply from reaching another thread
  const struct {
    nlmsghdr header;
    Request body;
  } message{{sizeof(nlmsghdr) + sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0}, request};
  std::array<char, 1024> buffer{};
  const std::scoped_lock lock(mutex);
  if (send(diag, &message, sizeof message, MSG_DONTWAIT) < 0) return {};
  // The last reply is ours. A process that was killed may have left an earlier one.
  std::string_view reply;
  for (ssize_t size = 0; (size = recv(diag, buffer.data(), buffer.size(), MSG_DONTWAIT)) > 0;) {
    reply = {buffer.data(), static_cast<size_t>(size)};
  }
  const auto header = StructAt<nlmsghdr>(reply);
  if (!header || header->nlmsg_type != SOCK_DIAG_BY_FAMILY) return {};
  return std::string(reply.substr(sizeof(nlmsghdr)));
}

// One end of a TCP connection, in network byte order. An IPv4 address is mapped to IPv6.
struct TcpEnd {
  std::array<uint32_t, 4> address = {};
  uint16_t port = 0;

  static TcpEnd Of(int family, const void* address, uint16_t port) {
    TcpEnd end{{0, 0, htonl(0xffff), 0}, port};
    const size_t first = family == AF_INET ? 3 : 0;
    std::memcpy(&end.address[first], address, (4 - first) * sizeof(uint32_t));
    return end;
  }
  static TcpEnd Of(const sockaddr_storage& name) {
    const auto* ipv4 = reinterpret_cast<const sockaddr_in*>(&name);
    const auto* ipv6 = reinterpret_cast<const sockaddr_in6*>(&name);
    return name.ss_family == AF_INET ? Of(AF_INET, &ipv4->sin_addr, ipv4->sin_port)
                                     : Of(AF_INET6, &ipv6->sin6_addr, ipv6->sin6_port);
  }

  bool is_ipv4() const { return address[0] == 0 && address[1] == 0 && address[2] == htonl(0xffff); }
  bool is_loopback() const {
    if (is_ipv4()) return ntohl(address[3]) >> 24 == IN_LOOPBACKNET;
    return address == std::array<uint32_t, 4>{0, 0, 0, htonl(1)};
  }
  void CopyAddressTo(uint32_t* words) const {
    const size_t first = is_ipv4() ? 3 : 0;
    std::memcpy(words, &address[first], (4 - first) * sizeof(uint32_t));
  }
  bool operator==(const TcpEnd&) const = default;
};

uid_t TcpPeerUser(int diag, const TcpEnd& own, const TcpEnd& peer) {
  inet_diag_req_v2 request{};
  request.sdiag_family = own.is_ipv4() ? AF_INET : AF_INET6;
  request.sdiag_protocol = IPPROTO_TCP;
  request.idiag_states = kAllSocketStates;
  request.id.idiag_sport = peer.port;
  request.id.idiag_dport = own.port;
  peer.CopyAddressTo(request.id.idiag_src);
  own.CopyAddressTo(request.id.idiag_dst);
  request.id.idiag_if = kLoopbackInterface;  // also finds a client that is bound to it
  request.id.idiag_cookie[0] = request.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const auto found = StructAt<inet_diag_msg>(AskSocketDiag(diag, request));
  // A closed socket has no inode, and the kernel may report it as root's.
  if (!found || found->idiag_inode == 0) return kUnknownUser;
  // Without such a connection, the kernel answers with a listener on the peer's port.
  const inet_diag_sockid& id = found->id;
  const bool is_peer = TcpEnd::Of(found->idiag_family, id.idiag_src, id.idiag_sport) == peer &&
                       TcpEnd::Of(found->idiag_family, id.idiag_dst, id.idiag_dport) == own;
  return is_peer ? found->idiag_uid : kUnknownUser;
}

std::optional<uint32_t> UnixSocketAttribute(int diag, uint32_t inode, uint32_t show, int type) {
  unix_diag_req request{};
  request.sdiag_family = AF_UNIX;
  request.udiag_states = kAllSocketStates;
  request.udiag_ino = inode;
  request.udiag_show = show;
  request.udiag_cookie[0] = request.udiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const std::string reply = AskSocketDiag(diag, request);
  for (size_t at = sizeof(unix_diag_msg);;) {
    const auto attribute = StructAt<nlattr>(reply, at);
    if (!attribute || attribute->nla_len < sizeof(nlattr)) return std::nullopt;
    if (attribute->nla_type == type) return StructAt<uint32_t>(reply, at + sizeof(nlattr));
    at += NLA_ALIGN(attribute->nla_len);
  }
}

uid_t UnixPeerUser(int diag, int connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return kUnknownUser;
  if (peer.uid != kOverflowUser) return peer.uid;
  struct stat own = {};
  if (fstat(connection, &own) != 0) return kUnknownUser;
  const auto inode = UnixSocketAttribute(diag, own.st_ino, UDIAG_SHOW_PEER, UNIX_DIAG_PEER);
  if (inode.value_or(0) == 0) return kUnknownUser;
  return UnixSocketAttribute(diag, *inode, UDIAG_SHOW_UID, UNIX_DIAG_UID).value_or(kUnknownUser);
}

}  // namespace

UniqueFd OpenSocketDiag() {
  return UniqueFd(socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
}

std::optional<uid_t> PeerUser(int diag, int connection) {
  sockaddr_storage name{};
  socklen_t size = sizeof name;
  if (getsockname(connection, reinterpret_cast<sockaddr*>(&name), &size) != 0) return kUnknownUser;
  if (name.ss_family == AF_UNIX) return UnixPeerUser(diag, connection);
  if (name.ss_family != AF_INET && name.ss_family != AF_INET6) return std::nullopt;
  const TcpEnd own = TcpEnd::Of(name);
  size = sizeof name;
  // It fails after a reset, but what the peer sent before can still be read.
  if (getpeername(connection, reinterpret_cast<sockaddr*>(&name), &size) != 0) return kUnknownUser;
  const TcpEnd peer = TcpEnd::Of(name);
  if (!own.is_loopback() && !peer.is_loopback()) return std::nullopt;
  return TcpPeerUser(diag, own, peer);
}

}  // namespace hexad::process
