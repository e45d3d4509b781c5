"""unsafe_code.py CXX INCLUDE: code that would dangle, lose an error or do something else than it says.

The compiler's first error or warning about each snippet names the cure.
"""
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from precompiled import with_precompiled

HEADERS = ["processhub/processhub.hpp", "processhub/workflow.hpp"]
PRELUDE = """
#include <flat_map>
#include <queue>
namespace ph = processhub;
struct Names { using ph_answer = std::vector<std::string>; PROCESSHUB_FIELDS() };
struct News { std::string_view text{}; PROCESSHUB_FIELDS(text) };
struct Deposit { static constexpr std::string_view ph_name = "deposit"; PROCESSHUB_FIELDS() };
struct Place { int x = 0; int y = 0; };
ph::Task<> flush();
"""
TWICE = "a field is listed twice"
NEVER_CALLED = "overrides nothing"
NEVER_RUNS = "returns a Task, which would never run"
COPY = "changes a copy"
DISCARDED = "nodiscard"
DANGLES = "the pointer would dangle"
OMITS = "name it in PROCESSHUB_OMITTED"
UNSUPPORTED = "PROCESSHUB_ADAPT or a processhub::Codec"


def in_function(statements):
    return ("void f([[maybe_unused]] ph::Hub& hub, [[maybe_unused]] ph::Client& client, "
            f"[[maybe_unused]] ph::WorkerContext& ctx) {{ {statements} }}")


def in_worker(members):
    return f'struct W : ph::Worker {{ {members} }}; void f(ph::WorkerTypes& types) {{ types.add<W>("w"); }}'


def sent(members):
    return f"struct M {{ {members} }}; " + in_function('ctx.cast("a", M{});')


def update(change):
    return in_function(f"ph::Table<int, int> table; table.update(1, {change});")


SNIPPETS = [
    (in_function('auto& started = ph::Hub::start({}, {}).value(); (void)started;'), "lvalue reference"),
    (in_function('for (const auto& row : hub.find("cart").get()->rows) (void)row;'), "write .value().member"),
    (in_function('[[maybe_unused]] auto news = hub.call<News>("a", Deposit{}).get().value();'),
     "give the Result a name"),
    (in_function('[[maybe_unused]] const auto* metric = hub.metrics().find("x");'), DANGLES),
    (in_function('[[maybe_unused]] const auto* child = hub.start_child({}).get().value().first();'), DANGLES),
    (in_function('[[maybe_unused]] const auto* child = hub.stop_child("a").get().value().first();'), DANGLES),
    (in_function('[[maybe_unused]] const ph::Instance* active = hub.lookup("a")->active();'),
     "write .value().member"),
    (in_function('[[maybe_unused]] const auto* active = hub.lookup("a").value().active();'), DANGLES),
    (in_function('[[maybe_unused]] auto text = hub.call<News>("a", Deposit{}).get()->text;'),
     "give the Result a name"),
    (in_function('(void)hub.cast("a", Names{}, ph::To::node(std::to_string(1)));'), "the name would dangle"),
    (in_function("int page = 0; const ph::WorkerOperation<int> work = ctx.blocking([&] { return page; });"),
     "after an early return"),
    (in_function('ph::HookFunctions().add("a", [](const auto&, const auto&) { return flush(); });'),
     NEVER_RUNS),
    (update("[](long n) { return n + 1; }"), COPY),
    ("ph::Task<> f(ph::WorkerContext& ctx, int page) { auto work = ctx.blocking([&] { return page; }); "
     "if (page == 0) co_return; (void)co_await work; }", "after an early return"),
    (in_function('hub.cast("a", Names{});'), DISCARDED),
    (in_function('client.send("a", Names{});'), DISCARDED),
    (in_function('hub.call("a", Names{}).get();'), DISCARDED),
    (in_function("hub.wait_joined({});"), DISCARDED),
    (in_function("ctx.handle().post([] {});"), DISCARDED),
    (in_function('ph::on("a", [](const ph::hook::HubShutdown&) {});'), DISCARDED),
    (in_function('ph::Trace::start().with_state("a=b");'), DISCARDED),
    (in_function('hub.call("a", Names{}).then([](const auto&) { return flush(); });'), NEVER_RUNS),
    (in_function('hub.subscribe("a", [](const ph::TopicMessage&) { return flush(); });'), NEVER_RUNS),
    (in_function('hub.subscribe("a", [](const auto&) {}, [](const ph::Missed&) { return flush(); });'),
     NEVER_RUNS),
    (in_function('client.subscribe("a", [](const ph::TopicMessage&) { return flush(); });'), NEVER_RUNS),
    (in_function('hub.on_event("a", [](ph::NodeId, const ph::Bytes&) { return flush(); });'), NEVER_RUNS),
    (in_function("(void)ctx.blocking([] { return flush(); });"), NEVER_RUNS),
    ('ph::Flow<> f(ph::Steps& steps) { const auto work = steps.run("work", [] {}); '
     'const auto limit = steps.sleep("limit", {}); co_await steps.first_of("race", work, limit); }',
     "takes no run"),
    (update("[](int n) { return n + 1; }"), COPY),
    (update("[](auto n) { ++n; }"), COPY),
    (update("[](const int& n) { return n + 1; }"), COPY),
    (update("[](int n) mutable noexcept { ++n; }"), COPY),
    (in_worker("void on_start() {}"), NEVER_CALLED),
    (in_worker("void on_stop(const ph::StopReason&) {}"), NEVER_CALLED),
    (in_worker("void on_role() {}"), NEVER_CALLED),
    (in_worker("bool may_move() { return false; }"), NEVER_CALLED),
    ("struct Transfer { int from = 0, to = 0; PROCESSHUB_FIELDS(from, from) };", TWICE),
    ("}\nPROCESSHUB_ADAPT(Place, x, x)\nnamespace {", TWICE),
    (update("[](auto& n) { return n + 1; }"), "assign to its argument"),
    (in_function('if (hub.call<bool>("a", Deposit{}).get()) return;'), "write ok() for its success"),
    (sent("int kept = 0, lost = 0; PROCESSHUB_FIELDS(kept)"), OMITS),
    (sent("struct In { int kept = 0, lost = 0; PROCESSHUB_FIELDS(kept) }; std::map<int, In> all{}; "
          "PROCESSHUB_FIELDS(all)"), OMITS),
    (in_worker("struct S { int kept = 0, lost = 0; PROCESSHUB_FIELDS(kept) } s; S& state() { return s; }"),
     OMITS),
    (sent("std::flat_map<int, int> field{}; PROCESSHUB_FIELDS(field)"), UNSUPPORTED),
    (sent("std::queue<int> field{}; PROCESSHUB_FIELDS(field)"), UNSUPPORTED),
    (sent("std::weak_ptr<int> field{}; PROCESSHUB_FIELDS(field)"), UNSUPPORTED),
    ("struct Refund : Deposit {}; " + in_function('ctx.cast("a", Refund{});'), "inherits ph_name"),
]


def diagnostics(compiler, snippets):
    source = PRELUDE + "".join(f"namespace snippet_{i} {{\n{text}\n}}\n" for i, text in enumerate(snippets))
    command = [*compiler, "-fsyntax-only", "-xc++", "-"]
    return subprocess.run(command, input=source, capture_output=True, text=True).stderr


def first_diagnostic(output):
    """With its notes, which show the comment of a deleted function."""
    lines = output.splitlines()
    starts = [i for i, line in enumerate(lines) if "error: " in line or "warning: " in line]
    return "\n".join(lines[starts[0]:(starts[1:] or [None])[0]]) if starts else ""


def main(work):
    # Newer compilers warn by themselves of some of these mistakes.
    plain = [sys.argv[1], "-std=c++23", "-Wall", "-Wextra", "-Wno-overloaded-virtual", "-Wno-dangling",
             "-Wno-dangling-reference", "-Wno-unused-but-set-parameter", "-Wno-unknown-warning-option",
             "-DMSGPACK_NO_BOOST", f"-I{sys.argv[2]}"]
    failures = []
    strict = with_precompiled(plain, work, *HEADERS)
    with ThreadPoolExecutor(2) as pool:
        outputs = pool.map(lambda one: diagnostics(strict, [one[0]]), SNIPPETS)
        for (text, cure), said in zip(SNIPPETS, outputs):
            if cure not in first_diagnostic(said):
                failures.append(f"expected '{cure}' for: {text}\n{said[:2000]}")
    for failure in failures:
        print("FAILED:", failure)
    return 1 if failures else 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        sys.exit(main(Path(folder)))
