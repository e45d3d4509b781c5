"""The Python worker of the case `hosts`. It does what `Echo` does in host_cases.cpp."""

import signal

import processhub


@processhub.worker('python_echo')
class Echo:
    @processhub.handler
    def echo_pool(self, text: str) -> dict[str, str]:
        return {'text': text}

    @processhub.handler
    def compute(self) -> dict[str, str]:
        return {'text': str(sum(number * number for number in range(20_000)))}

    @processhub.handler
    def segfault(self) -> None:
        signal.raise_signal(signal.SIGSEGV)
