// The functions of libmicrohttpd, which is loaded on first use.
#pragma once

#include <microhttpd.h>

#include "core/base/shared_library.hpp"

namespace processhub {

struct Microhttpd : SharedLibrary {
  Microhttpd() : SharedLibrary(PROCESSHUB_LIBMICROHTTPD, "libmicrohttpd12") {}
  PH_IMPORT(MHD_add_connection);
  PH_IMPORT(MHD_add_response_header);
  PH_IMPORT(MHD_create_post_processor);
  PH_IMPORT(MHD_create_response_from_buffer);
  PH_IMPORT(MHD_create_response_from_callback);
  PH_IMPORT(MHD_destroy_post_processor);
  PH_IMPORT(MHD_destroy_response);
  PH_IMPORT(MHD_get_connection_info);
  PH_IMPORT(MHD_get_connection_values_n);
  PH_IMPORT(MHD_get_daemon_info);
  PH_IMPORT(MHD_get_reason_phrase_for);
  PH_IMPORT(MHD_get_timeout);
  PH_IMPORT(MHD_get_version);
  PH_IMPORT(MHD_http_unescape);
  PH_IMPORT(MHD_lookup_connection_value_n);
  PH_IMPORT(MHD_post_process);
  PH_IMPORT(MHD_queue_response);
  PH_IMPORT(MHD_resume_connection);
  PH_IMPORT(MHD_run);
  PH_IMPORT(MHD_set_response_options);
  PH_IMPORT(MHD_start_daemon);
  PH_IMPORT(MHD_stop_daemon);
  PH_IMPORT(MHD_suspend_connection);
};

inline const Microhttpd& mhd() { return loaded<Microhttpd>(); }

}  // namespace processhub
