// The functions of libcurl, which is loaded on first use.
#pragma once

#include <curl/curl.h>

#include "core/base/shared_library.hpp"

namespace processhub::otlp {

struct Libcurl : SharedLibrary {
  Libcurl() : SharedLibrary(PROCESSHUB_LIBCURL, "libcurl4") {}
  PH_IMPORT(curl_easy_cleanup);
  PH_IMPORT(curl_easy_getinfo);
  PH_IMPORT(curl_easy_init);
  PH_IMPORT(curl_easy_perform);
  PH_IMPORT(curl_easy_setopt);
  PH_IMPORT(curl_easy_strerror);
  PH_IMPORT(curl_global_init);
  PH_IMPORT(curl_slist_append);
  PH_IMPORT(curl_slist_free_all);
};

inline const Libcurl& libcurl() { return loaded<Libcurl>(); }

}  // namespace processhub::otlp
