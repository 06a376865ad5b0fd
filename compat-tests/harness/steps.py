"""Tests that are the steps of one long procedure."""
from collections.abc import Callable, Mapping


class Steps[Subject]:
    """Applies named actions to one subject, in their order and once each."""

    def __init__(self, subject: Subject, actions: Mapping[str, Callable[[Subject], object]]) -> None:
        self.subject = subject
        self.actions = actions
        self.results: dict[str, object] = {}
        self.unfinished = ""

    def run_to(self, wanted: str) -> object:
        """Returns the result of this step. Earlier ones run first if their tests were not selected."""
        for name, action in self.actions.items():
            if wanted not in self.results and name not in self.results:
                assert not self.unfinished, f"the earlier step {self.unfinished} has failed"
                self.unfinished = name
                self.results[name] = action(self.subject)
                self.unfinished = ""
        return self.results[wanted]
