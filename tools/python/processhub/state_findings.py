"""What the readers and writers of a state report besides their results."""

import contextlib
from typing import Any, Callable, Iterator

# By the id of a loaded object: the object, which keeps the id in use, and the stored fields that its class
# does not have. Readers add entries, and writers append these fields.
UnknownFields = dict[int, tuple[Any, dict[Any, Any]]]


class Findings:
    """Shared by the codecs of one worker type. For one thread. `fits` tells whether a form is a value of a
    hint."""

    def __init__(self, warn: Callable[..., None], fits: Callable[[Any, Any], bool]) -> None:
        self.warn, self.fits = warn, fits
        self.unknown: UnknownFields = {}
        self.is_trial = False
        self.may_lose = False  # set by a writer: only a load shows whether the form has all of the content

    @contextlib.contextmanager
    def trial(self) -> Iterator[None]:
        """For a read that only tests whether a form can be read. It raises no Doubt."""
        was_trial, self.is_trial = self.is_trial, True
        try:
            yield
        finally:
            self.is_trial = was_trial
