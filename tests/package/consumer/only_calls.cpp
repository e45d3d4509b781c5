// A file that only calls.
#include <processhub/caller.hpp>

#include "messages.hpp"

#if defined(MSGPACK_VERSION) || defined(_GLIBCXX_MEMORY) || defined(_GLIBCXX_FUNCTIONAL) || \
    defined(_GLIBCXX_MUTEX) || defined(_GLIBCXX_ALGORITHM) || defined(_GLIBCXX_CHRONO)
#error "caller.hpp has become heavy: each of these costs every such file a tenth of a second or more"
#endif

processhub::Result<Total> add_six(processhub::Caller cluster, const char* id) {
  if (const auto done = cluster.call<void>(id, Add{1}); !done) return done.error();
  if (const auto sent = cluster.cast(id, Add{2}); !sent) return sent.error();
  return cluster.call<Total>(id, Add{3});
}
