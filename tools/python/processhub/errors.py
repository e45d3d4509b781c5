"""The error of clients and workers, and its codes: docs/reference/errors.md."""

from typing import Any

CODES = ['ok', 'invalid', 'no_such_child', 'already_started', 'timeout', 'node_down', 'overloaded',
         'partitioned', 'moved', 'stopped', 'unknown', 'worker_crashed', 'no_reply', 'no_such_message',
         'would_block', 'start_failed', 'rolled_back', 'refused', 'system', 'discarded']


class Error(Exception):
    """Why a request failed. `code` is the name of an error code; `answer` is what a start or stop that was
    done in part said. `answered`: it is what the child's handler answered.
    `reason`: that handler's own code, 'key_reused', 'key_unsupported' or ''."""

    def __init__(self, code: str, text: str, answer: Any = None, answered: bool = False,
                 reason: str = '') -> None:
        super().__init__(f'{code}: {reason}: {text}' if reason else f'{code}: {text}')
        self.code, self.text, self.answer, self.answered = code, text, answer, answered
        self.reason = reason

    @classmethod
    def of(cls, reason: str, text: str = '', code: str = 'invalid') -> 'Error':
        """An error for a handler to raise. Callers compare `reason`, such as 'overdrawn'."""
        return cls(code, text, reason=reason)

    def __reduce__(self) -> Any:
        return type(self), (self.code, self.text, self.answer, self.answered, self.reason)

    @property
    def delivered(self) -> str:
        if self.answered or self.code in ('worker_crashed', 'no_reply'):
            return 'yes'
        return 'unknown' if self.code in ('timeout', 'node_down', 'unknown', 'system') else 'no'


def refusal_of(request: str, error: Error) -> Exception:
    """A refusal is not a processhub.Error: that would become the handler's answer, and a debit whose
    `send` was refused would be saved."""
    return (ValueError if error.code == 'invalid' else RuntimeError)(f'{request}: {error.text}')


def _code_name(number: int) -> str:
    return CODES[number] if number < len(CODES) else 'unknown'
