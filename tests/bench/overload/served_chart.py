#!/usr/bin/env python3
"""Draws served.svg from the table of `tests/bench/run overload` in ../RESULTS.md.

The picture has a panel for each kind of load that both servers got: requests served against requests offered, both
relative to the server's own capacity."""
import html
import math
from pathlib import Path

HERE = Path(__file__).resolve().parent
HEAD = "| served, % of capacity |"
TITLE = "Requests served within 2 s against requests offered, relative to each server's capacity"
COLOURS = {"nginx": "#999999", "musterd": "#2f6fab"}
# In pixels: the size of a panel, the room to its left, and the room above.
WIDE, HIGH, LEFT, TOP = 205, 180, 52, 62


def read(page):
    """Returns the loads, and for each title the percentages of each server."""
    lines = page[page.index(HEAD):].partition("\n\n")[0].splitlines()
    head, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in lines)
    panels = {}
    for title, server, _, *served, _ in rows:
        panels.setdefault(title, {})[server] = [int(cell) for cell in served]
    return [float(cell.removesuffix("x")) for cell in head[3:-1]], panels


def panel(left, title, servers, loads, highest):
    span = math.log(max(loads) / min(loads)) or 1
    across = [left + round(WIDE * math.log(load / min(loads)) / span) for load in loads]

    def down(percent):
        return TOP + HIGH - round(HIGH * percent / highest)

    yield f'<text x="{left + WIDE // 2}" y="{TOP - 12}" text-anchor="middle">{html.escape(title)}</text>'
    for percent in range(0, highest + 1, 50):
        yield f'<path d="M{left} {down(percent)}h{WIDE}" stroke="#dddddd"/>'
        yield f'<text x="{left - 7}" y="{down(percent) + 4}" text-anchor="end">{percent} %</text>'
    for x, load in zip(across, loads, strict=True):
        yield f'<text x="{x}" y="{TOP + HIGH + 18}" text-anchor="middle">{load:g}x</text>'
    for server, colour in COLOURS.items():
        points = list(zip(across, map(down, servers[server]), strict=True))
        line = " ".join(f"{x},{y}" for x, y in points)
        yield f'<polyline points="{line}" fill="none" stroke="{colour}" stroke-width="2.5"/>'
        yield from (f'<circle cx="{x}" cy="{y}" r="3.5" fill="{colour}"/>' for x, y in points)


def draw(page):
    loads, panels = read(page)
    panels = {title: servers for title, servers in panels.items() if servers.keys() == COLOURS.keys()}
    highest = max([120, *(max(served) for servers in panels.values() for served in servers.values())])
    width, height = max(len(panels), 3) * (LEFT + WIDE) + 24, TOP + HIGH + 56
    font = 'font-family="sans-serif" font-size="12"'
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" {font}>',
           f'<rect width="{width}" height="{height}" fill="#ffffff"/>',
           f'<text x="12" y="24" font-size="14" font-weight="bold">{TITLE}</text>']
    for place, (title, servers) in enumerate(panels.items()):
        out += panel(LEFT + place * (LEFT + WIDE), title, servers, loads, highest)
    for place, (server, colour) in enumerate(reversed(COLOURS.items())):
        out += [f'<path d="M{LEFT + place * 110} {height - 16}h24" stroke="{colour}" stroke-width="2.5"/>',
                f'<text x="{LEFT + place * 110 + 30}" y="{height - 12}">{server}</text>']
    return "\n".join([*out, "</svg>"]) + "\n"


if __name__ == "__main__":
    picture = draw((HERE.parent / "RESULTS.md").read_text(encoding="utf-8"))
    (HERE / "served.svg").write_text(picture, encoding="utf-8")
