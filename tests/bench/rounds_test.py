"""The rounds and the command line that the scripts of bench/ share."""
import itertools
import pathlib
import sys
import tempfile
import unittest

from harness import FAILED, USAGE, check, run
from harness.rounds import alternate, median_ratio, ratios, spread

BENCH = pathlib.Path(__file__).resolve().parents[2] / "bench"


def turns(rounds, sides, *order):
    """When each side was measured."""
    clock = itertools.count()
    return alternate(rounds, sides, lambda _: next(clock), *order)


class RoundsTest(unittest.TestCase):
    def test_the_default_order_is_fixed(self):
        self.assertEqual(turns(3, "ab"), [[0, 2, 4], [1, 3, 5]])

    def test_every_second_round_is_reversed(self):
        self.assertEqual(turns(3, "abc", "reversing"), [[0, 5, 6], [1, 4, 7], [2, 3, 8]])

    def test_random_rounds_take_every_order(self):
        orders = {tuple(turn % 3 for turn in one_round) for one_round in zip(*turns(500, "abc", "random"))}
        self.assertEqual(orders, set(itertools.permutations(range(3))))

    def test_results_stay_with_their_side_even_if_two_are_equal(self):
        for order in "fixed", "reversing", "random":
            self.assertEqual(alternate(2, "aab", str.upper, order), [["A", "A"], ["A", "A"], ["B", "B"]])

    def test_ratios_are_taken_within_rounds(self):
        values, baseline = [2, 30, 8], [1, 10, 16]
        self.assertEqual(median_ratio(values, baseline), 2)  # the ratio of the medians is 0.8
        self.assertEqual(spread(ratios(values, baseline), 1), "2.0 (0.5 to 3.0)")
        self.assertRaises(ValueError, ratios, values, baseline[1:])


class CommandLineTest(unittest.TestCase):
    def test_every_script_has_help(self):
        scripts = [path for path in BENCH.iterdir() if path.is_file() and b"python" in path.read_bytes()[:30]]
        self.assertTrue(scripts)
        for script in scripts:
            self.assertIn(f"usage: {script.name}", run(sys.executable, script, "--help"))

    def test_bad_options_are_usage_errors(self):
        for option, value, message in (("--rounds", 0, "at least 1"), ("--rounds", 100, "at most 99"),
                                       ("--rounds", "x", "invalid integer"), ("--programs", BENCH, "no hexad in")):
            self.assertIn(message, check(BENCH / "ratios", option, value, code=USAGE).stderr)

    def test_a_failed_command_is_reported_without_a_traceback(self):
        with tempfile.TemporaryDirectory() as programs:
            pathlib.Path(programs, "hexad").symlink_to("/bin/false")
            result = check(BENCH / "ratios", "--programs", programs, code=FAILED)
        self.assertRegex(result.stderr, r"\Abench/ratios: .*hexad up .* exited with 1")


if __name__ == "__main__":
    unittest.main()
