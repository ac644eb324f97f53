"""Compares the sides of a benchmark in alternating rounds.

A machine's speed changes from minute to minute, but the ratio of two neighbouring runs does not. So each round measures
every side once, and a ratio is taken within each round.
"""
import random
import statistics
from collections.abc import Callable, Sequence
from typing import Literal, TypeVar

Side = TypeVar("Side")
Result = TypeVar("Result")


def alternate(rounds: int, sides: Sequence[Side], measure: Callable[[Side], Result],
              order: Literal["fixed", "reversing", "random"] = "fixed") -> list[list[Result]]:
    """Returns each side's results. An order that changes between rounds spreads a trend over all sides."""
    results: list[list[Result]] = [[] for _ in sides]
    turns = list(range(len(sides)))
    for _ in range(rounds):
        if order == "random":
            random.shuffle(turns)
        for turn in turns:
            results[turn].append(measure(sides[turn]))
        if order == "reversing":
            turns.reverse()
    return results


def column(results: Sequence[dict[str, float]], field: str) -> list[float]:
    return [result[field] for result in results]


def ratios(values: Sequence[float], baseline: Sequence[float]) -> list[float]:
    return [value / base for value, base in zip(values, baseline, strict=True)]


def median_ratio(values: Sequence[float], baseline: Sequence[float]) -> float:
    return statistics.median(ratios(values, baseline))


def spread(values: Sequence[float], digits: int) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f} to {max(values):.{digits}f})"
