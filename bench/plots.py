#!/usr/bin/env python3
"""Draws the plots of docs/performance.md with gnuplot (Debian: gnuplot-nox).

    ./dev bench --peer --json FILE app-partitions app-highest
    bench/plots.py FILE [FILE ...]
"""
import json
import subprocess
import sys
from pathlib import Path

FOLDER = Path(__file__).resolve().parent.parent / "docs/images"
BROKERS = {"barnabas": ("Barnabas", "#0b6bcb"), "kafka": ("Kafka", "#c2410c")}
Points = list[tuple[float, float]]
Line = tuple[str, str, Points]  # title, gnuplot's style, points


def draw(name: str, x: str, y: str, lines: list[Line]) -> None:
    script = [
        "set terminal svg size 720,360 font 'sans-serif,13' background 'white'",
        f"set output '{name}.svg'", f"set xlabel '{x}'", f"set ylabel '{y}'",
        "set logscale xy", "set format x '%.0f'", "set grid", "set key top left Left reverse",
        "plot " + ", ".join(f"'-' title '{title}' with linespoints lw 2 pt 7 ps 0.5 {style}"
                            for title, style, _ in lines),
        *("".join(f"{a} {b}\n" for a, b in points) + "e" for _, _, points in lines)]
    subprocess.run(["gnuplot"], input="\n".join(script) + "\n", text=True, cwd=FOLDER, check=True)


def main() -> None:
    runs: dict[str, dict[str, list[dict[str, float]]]] = {}
    for path in sys.argv[1:]:
        runs |= json.loads(Path(path).read_text())["samples"]
    if not runs:
        sys.exit(__doc__)
    FOLDER.mkdir(exist_ok=True)
    draw("latency-by-rate", "records a second", "p99, ms", [
        (f"{title}, {layout}", f"lc '{color}' dt {dashes}",
         [(int(figure.split()[-1]), value) for figure, value in runs[scenario][broker][0].items()
          if figure.startswith("p99 ms at")])
        for scenario, layout, dashes in (("app-rates", "1 node", 1), ("app-cluster-rates", "3 nodes", 2))
        for broker, (title, color) in BROKERS.items()])
    draw("cost-by-partitions", "partitions", "CPU for a record, us", [
        (title, f"lc '{color}'",
         sorted((int(scenario.split("-")[-1]), samples[broker][0]["broker CPU us/record"])
                for scenario, samples in runs.items()
                if scenario.startswith("app-partitions-") and broker in samples))
        for broker, (title, color) in BROKERS.items()])


if __name__ == "__main__":
    main()
