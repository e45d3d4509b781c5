// Checks of addresses, Host headers and tokens that all HTTP ports share. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace processhub::http {

/// Of "HOST[:PORT]", without the brackets of IPv6.
std::string host_of(std::string_view text);

/// Whether nobody but this machine reaches what listens there.
bool is_loopback(std::string_view host);

/// Whether a request with this Host header was meant for us. A page of somebody else can make a browser take
/// its name for our address (DNS rebinding), but then the header has that name: addresses, localhost and
/// `names` are let in.
bool host_allowed(std::string_view header, const std::vector<std::string>& names);

/// Compares all of it, so that the time taken does not tell how much was right.
bool same_secret(std::string_view given, std::string_view secret);

}  // namespace processhub::http
