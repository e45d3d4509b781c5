// Device: one worker for each thermometer. Its messages and its state are protobuf messages.
#pragma once

#include <devices.pb.h>

#include <processhub/processhub.hpp>
#include <processhub/protobuf.hpp>

#include "http_client.hpp"

PROCESSHUB_ANSWER(devices::Reading, devices::Status)
PROCESSHUB_ANSWER(devices::GetStatus, devices::Status)

namespace devices {

namespace ph = processhub;

class Device : public ph::Worker {
 public:
  explicit Device(HttpClient& calibration) : calibration_(calibration) {}

  /// Exclusive, so that readings which arrive during the first request keep their order and cause no second
  /// one.
  static void handlers(ph::Handlers<Device>& h) {
    h.on<&Device::record>(ph::exclusive).on<&Device::status>();
  }
  Status& state() { return status_; }

 private:
  ph::Task<ph::Result<Status>> record(Reading reading);
  Status status(const GetStatus&) const noexcept { return status_; }

  HttpClient& calibration_;
  Status status_{};
};

/// `calibration` must outlive the hub.
ph::WorkerTypes worker_types(HttpClient& calibration);

}  // namespace devices
