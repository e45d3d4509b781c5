# The two passes of `tools/dev build profiled`, in one build folder. Only the library is compiled for its profile: the
# programs that measure it stay as users' are.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  message(FATAL_ERROR "PROCESSHUB_PROFILE needs g++")
endif()

if(PROCESSHUB_PROFILE STREQUAL "record")
  set(ph_profile_flags -fprofile-generate)
  # Else a program's copy of a template would run in place of the one that counts.
  target_link_options(ph_core INTERFACE -fprofile-generate -Wl,-Bsymbolic-functions)
elseif(PROCESSHUB_PROFILE STREQUAL "use")
  # Threads lose some counts. What never ran is optimised as without a profile, not for size.
  set(ph_profile_flags -fprofile-use -fprofile-correction -fprofile-partial-training -Werror=missing-profile
                       -flto=auto -ffat-lto-objects)
  # Programs that link the static parts would each optimise all of them again.
  target_link_options(ph_core INTERFACE "$<IF:$<STREQUAL:$<TARGET_PROPERTY:NAME>,processhub>,-flto=auto,-fno-lto>")
else()
  message(FATAL_ERROR "PROCESSHUB_PROFILE is '${PROCESSHUB_PROFILE}': use record, use or nothing")
endif()
# With more inlining g++ 12 sees false paths in the moves of std::variant.
foreach(part ph_core_fast ph_strategies ph_zmq)
  target_compile_options(${part} PRIVATE ${ph_profile_flags} -Wno-maybe-uninitialized)
endforeach()
