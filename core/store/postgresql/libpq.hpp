// The functions of libpq, which is loaded on first use.
#pragma once

#include <libpq-fe.h>

#include "core/base/shared_library.hpp"

#ifndef LIBPQ_HAS_PIPELINING
#error "the PostgreSQL store needs libpq 14 or later; -DPROCESSHUB_POSTGRESQL=OFF leaves it out"
#endif

namespace processhub::store {

struct Libpq : SharedLibrary {
  Libpq() : SharedLibrary(PROCESSHUB_LIBPQ, "libpq5") {}
  PH_IMPORT(PQbackendPID);
  PH_IMPORT(PQclear);
  PH_IMPORT(PQconnectdbParams);
  PH_IMPORT(PQconninfoFree);
  PH_IMPORT(PQconninfoParse);
  PH_IMPORT(PQconsumeInput);
  PH_IMPORT(PQenterPipelineMode);
  PH_IMPORT(PQerrorMessage);
  PH_IMPORT(PQescapeLiteral);
  PH_IMPORT(PQexitPipelineMode);
  PH_IMPORT(PQfinish);
  PH_IMPORT(PQflush);
  PH_IMPORT(PQfreemem);
  PH_IMPORT(PQgetResult);
  PH_IMPORT(PQgetisnull);
  PH_IMPORT(PQgetlength);
  PH_IMPORT(PQgetvalue);
  PH_IMPORT(PQhost);
  PH_IMPORT(PQisBusy);
  PH_IMPORT(PQntuples);
  PH_IMPORT(PQpipelineSync);
  PH_IMPORT(PQport);
  PH_IMPORT(PQresultErrorField);
  PH_IMPORT(PQresultErrorMessage);
  PH_IMPORT(PQresultStatus);
  PH_IMPORT(PQsendPrepare);
  PH_IMPORT(PQsendQuery);
  PH_IMPORT(PQsendQueryParams);
  PH_IMPORT(PQsendQueryPrepared);
  PH_IMPORT(PQsetErrorVerbosity);
  PH_IMPORT(PQsetNoticeReceiver);
  PH_IMPORT(PQsetnonblocking);
  PH_IMPORT(PQsocket);
  PH_IMPORT(PQstatus);
  PH_IMPORT(PQtransactionStatus);
  PH_IMPORT(PQunescapeBytea);
};

inline const Libpq& libpq() { return loaded<Libpq>(); }

}  // namespace processhub::store
