// Whether this program runs in qemu-user, which makes it about ten times as slow.
#pragma once

namespace processhub {

#ifdef PH_EMULATED
inline constexpr bool kEmulated = true;
#else
inline constexpr bool kEmulated = false;
#endif

}  // namespace processhub
