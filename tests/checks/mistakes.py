"""mistakes.py CXX INCLUDE [NAME...]: for each common mistake, the compiler's first error names the cause.

A mistake is a macro that mistakes.cpp takes. Few errors and lines may follow the first.
"""
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from precompiled import with_precompiled

NEEDS_FIELDS = "a type that is sent (T) needs PROCESSHUB_FIELDS"
NEEDS_DEFAULT = "needs a default constructor"
MISTAKES = {
    "STATE_IS_PRIVATE": "state() and save_state() of a worker class must be public",
    "STATE_IS_CONST": "state() must return a reference that is not const",
    "STATE_IS_A_COPY": "state() must return a reference that is not const",
    "BLOCKING_ONLY_FAILS": "a blocking function returns only an Error",
    "FIELDS_FORGOTTEN": NEEDS_FIELDS,
    "FIELD_IS_UNKNOWN": NEEDS_FIELDS,
    "FIELD_IS_JSON": "PROCESSHUB_ADAPT or a processhub::Codec",
    "FIELD_IS_UUID": "PROCESSHUB_ADAPT or a processhub::Codec",
    "FIELD_IS_POINTER": "a field is a pointer, which means nothing to another process",
    "FIELD_IS_REFERENCE": "A reference has none, and means nothing to another process",
    "FIELD_HAS_NO_DEFAULT": NEEDS_DEFAULT,
    "ELEMENT_HAS_NO_DEFAULT": NEEDS_DEFAULT,
    "MESSAGE_HAS_NO_DEFAULT": NEEDS_DEFAULT,
    "ARGS_HAVE_NO_DEFAULT": NEEDS_DEFAULT,
    "ENUM_HAS_NO_TYPE": "an enum that is sent needs a type",
    "RENAMED_TO_NOTHING": "ph_renamed: `is` must be the name of a field",
    "CODEC_IS_HALF": "a Codec<T> needs two public functions",
    "HANDLER_IS_OVERLOADED": "a handler is overloaded: give each handler a name of its own",
    "HANDLER_OF_ANOTHER_CLASS": "this handler is a member of another class",
    "HANDLER_HAS_TWO_MESSAGES": "a handler is R f(const M&)",
    "HANDLER_ANSWERS_OTHERWISE": "a handler answers with another type than the ph_answer",
    "CALLER_ASKS_OTHERWISE": "call<R> asks for another type than the message's ph_answer",
    "ANSWER_IS_UNKNOWN": "the type of the answer is unknown",
    "ARGS_FORGOTTEN": "add `using Args = ...;`",
    "FLOW_AWAITS_A_TASK": "a workflow can await only its steps and other flows",
    "FLOW_AWAITS_A_FUTURE": "a workflow can await only its steps and other flows",
    "WORKFLOW_RETURNS_A_TASK": "a workflow class has one public function ph::Flow<Output> run",
    "RUNS_BORROW_A_LOOP_VARIABLE": "capture them by value in a named lambda",
    "FACTORY_FORGOTTEN": "register a factory",
    "FACTORY_RETURNS_A_VALUE": "a factory takes nothing or const Args&, returns std::unique_ptr<W>",
}
MOST_ERRORS = 3
MOST_LINES = 30


def compile_with(compiler, *flags):
    """The diagnostics, without the source lines that g++ quotes for each step of an instantiation."""
    command = [*compiler, "-fsyntax-only", *flags, Path(__file__).with_suffix(".cpp")]
    said = subprocess.run(command, capture_output=True, text=True).stderr.splitlines()
    return [line for line in said if not re.match(r" *\d* \|", line)]


def main(work):
    compiler = with_precompiled([sys.argv[1], "-std=c++20", "-DMSGPACK_NO_BOOST", f"-I{sys.argv[2]}"], work,
                                "processhub/message.hpp", "processhub/worker.hpp")
    failed = compile_with(compiler)
    print("\n".join(failed), end="")
    for name in sys.argv[3:] or MISTAKES:
        lines = compile_with(compiler, f"-D{name}")
        errors = [line for line in lines if "error: " in line]
        print(f"{name}: {len(errors)} errors in {len(lines)} lines")
        named = errors and MISTAKES[name] in errors[0]
        if not named or len(errors) > MOST_ERRORS or len(lines) > MOST_LINES:
            failed = True
            print(f"FAILED: expected '{MISTAKES[name]}'", *(line[:300] for line in lines[:60]), sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        sys.exit(main(Path(folder)))
