#include "device.hpp"

#include <charconv>
#include <memory>
#include <string>

namespace devices {

ph::Task<ph::Result<Status>> Device::record(Reading reading) {
  constexpr double kAbsoluteZero = -273.15;
  if (!(reading.celsius() >= kAbsoluteZero)) co_return ph::Error::of("implausible", "below absolute zero");
  if (!status_.has_offset()) {
    const auto body = co_await ctx().completion<std::string>(
        [&](auto done) { calibration_.get("/offsets/" + ctx().id(), done); });
    if (!body) co_return ph::Error::of("uncalibrated", body.error().message);
    double offset = 0;
    if (std::from_chars(body->data(), body->data() + body->size(), offset).ec != std::errc())
      co_return ph::Error::of("uncalibrated", "the offset is not a number");
    status_.set_offset(offset);
  }
  status_.set_readings(status_.readings() + 1);
  status_.set_celsius(reading.celsius() + status_.offset());
  co_return status_;
}

ph::WorkerTypes worker_types(HttpClient& calibration) {
  return ph::WorkerTypes{}.add<Device>("device",
                                       [&calibration] { return std::make_unique<Device>(calibration); });
}

}  // namespace devices
