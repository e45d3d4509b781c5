// hubd as PID 1 of a container. Orphaned processes become children of PID 1, and stay zombies until it waits
// for them. The node cannot do that: it would take exit statuses that its hosts and workers wait for.
#pragma once

namespace processhub::hubd {

/// As PID 1 it forks, and returns only in the child. The parent forwards signals to the child, reaps orphans,
/// and exits with the child's exit code, or with 128 + the signal that ended the child. Call it before any
/// thread starts.
void fork_if_init();

}  // namespace processhub::hubd
