"""Compares the output of programs with what a page of the manual shows."""
import re


def pattern_of(shown: str) -> re.Pattern[str]:
    """In a page, `...` stands for any text, also with the white space around it."""
    parts = [r"\s+".join(map(re.escape, part.split())) for part in shown.split("...")]
    return re.compile(".*?".join(parts), re.DOTALL)


def is_whole_output(shown: str, output: str) -> bool:
    return pattern_of(shown).fullmatch(output.strip()) is not None


def is_in_a_line(shown: str, output: str) -> bool:
    return any(map(pattern_of(shown).search, output.splitlines()))
