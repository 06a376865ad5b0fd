"""Runs Barnabas under Valgrind, which counts instructions and system calls. Unlike CPU time, these hardly
depend on what else the machine does."""
import re

from brokers import Barnabas, Broker, Command, Earlier, Failure


class Counted(Barnabas):
    def command(self) -> Command:
        return ["valgrind", "--tool=callgrind", "--collect-systime=yes",
                f"--callgrind-out-file={self.folder}/counts", *super().command()]

    def counts(self) -> tuple[int, int]:
        """Returns the instructions and the system calls of its last run, which must have ended."""
        found = re.search(r"^summary: (\d+) (\d+)", (self.folder / "counts").read_text(), re.MULTILINE)
        if not found:
            raise Failure(f"Valgrind has not counted {self.name}; see {self.log}")
        return int(found[1]), int(found[2])


class EarlierCounted(Counted, Earlier):
    pass


COUNTED: dict[type[Broker], type[Broker]] = {Barnabas: Counted, Earlier: EarlierCounted}
