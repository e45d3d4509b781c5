// The parts of Boost.Asio that this example uses.
#pragma once

#ifdef __clang__  // Boost 1.74 does not detect that clang has standard coroutines
#define BOOST_ASIO_HAS_CO_AWAIT 1
#define BOOST_ASIO_HAS_STD_COROUTINE 1
#endif

#include <processhub/asio.hpp>
// Then the rest of Asio.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

namespace devices {

namespace asio = boost::asio;
using asio::ip::tcp;

}  // namespace devices
