// A checkout as a workflow: reserve the item, wait for approval, charge the card and publish the sale, or
// else undo.
#pragma once

#include <processhub/workflow.hpp>

#include <chrono>
#include <cstdint>
#include <string>

#include "payments.hpp"
#include "sales.hpp"
#include "stock.hpp"

struct Receipt {
  std::string payment{};
  PROCESSHUB_FIELDS(payment)
};
struct Order {
  using ph_answer = Receipt;
  std::string item{};
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(item, cents)
};
struct Approve {
  using ph_answer = void;
  PROCESSHUB_FIELDS()
};

struct Checkout {
  Payments& payments;
  std::chrono::milliseconds approval_time;

  ph::Flow<ph::Result<Receipt>> run(ph::Steps& steps, Order order) const {
    const auto stock = "stock/" + ph::escape_key(order.item);
    const auto held = co_await steps.call("reserve", stock, Reserve{});
    if (!held) co_return held.error();

    auto allowed = ph::Result<void>();
    if (steps.version() >= 2)
      allowed = co_await steps.run("screen", [&] { return payments.screen(order.cents); });
    if (allowed) {
      const auto approved = co_await steps.receive<Approve>("approval", approval_time);
      if (!approved) allowed = ph::Error::of("not_approved", approved.error().message);
    }
    if (allowed) {
      const auto paid = co_await steps.run(
          "charge", [&](std::string_view key) { return payments.charge(key, steps.id(), order.cents); });
      if (paid) {
        steps.publish("sale", "sales." + ph::escape_topic_part(order.item), Sale{order.cents});
        co_return Receipt{*paid};
      }
      allowed = paid.error();
    }
    steps.send("release", stock, Restock{1});
    co_return allowed.error();
  }
};

/// `payments` must outlive the hub. Version 2 has inserted the step "screen".
inline void add_checkout(ph::WorkerTypes& types, Payments& payments, std::chrono::milliseconds approval_time,
                         std::uint16_t version = 2) {
  types.entity<Stock>("stock", {.durable = true});
  types.entity<Sales>("sales", {.durable = true});
  types.workflow<Checkout, Approve>("checkout", {.version = version}, [&payments, approval_time] {
    return Checkout{payments, approval_time};
  });
}
