// The clone and the build folder of the tests. Only one generated file contains these paths, so ccache shares
// all other objects between clones and presets.
#pragma once

#include <string>

namespace folders {

std::string source();
std::string build();

}  // namespace folders
