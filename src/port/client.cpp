#include "port/client.hpp"

namespace starling::port {

ClientRequest::ClientRequest() = default;
ClientRequest::ClientRequest(const ClientRequest&) = default;
ClientRequest::ClientRequest(ClientRequest&&) noexcept = default;
ClientRequest& ClientRequest::operator=(const ClientRequest&) = default;
ClientRequest& ClientRequest::operator=(ClientRequest&&) noexcept = default;
ClientRequest::~ClientRequest() = default;

ClientReply::ClientReply() = default;
ClientReply::ClientReply(const ClientReply&) = default;
ClientReply::ClientReply(ClientReply&&) noexcept = default;
ClientReply& ClientReply::operator=(const ClientReply&) = default;
ClientReply& ClientReply::operator=(ClientReply&&) noexcept = default;
ClientReply::~ClientReply() = default;

}  // namespace starling::port
