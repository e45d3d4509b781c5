// Between a connection of libmicrohttpd and our requests and responses. On the connection's thread.
#pragma once

#include <string_view>

#include "tools/http/exchange.hpp"
#include "transport/http/microhttpd.hpp"

namespace processhub::http {

int socket_of(MHD_Connection* connection);
/// `body` counts if it is a form.
Request request_of(MHD_Connection* connection, const char* method, std::string_view path,
                   std::string_view body);
MHD_Result respond(MHD_Connection* connection, Response response);

}  // namespace processhub::http
