#!/usr/bin/env python3
"""Draws policies.svg from README.md: how much worse each policy is than the best one."""
import html
import math
import os

HERE = os.path.dirname(os.path.abspath(__file__))
ROW, LABEL, SCALE, WIDTH = 34, 290, 150, 780  # pixels: a row's height, the labels' width, a factor of ten, the picture
ONE_CALL = 0.002                              # in percent of a run; less cannot be measured
TENS_MAX = 3                                  # worse values are drawn at the edge
COLOURS = {"round_robin": "#999999", "random": "#c9a227", "least_active": "#4878a8", "adaptive": "#8a5fa8", "fastest": "#6a9f58",
           "automatic": "#c03a2b"}


def table(measured):
    """Returns the policies, and (scenario, values) of each row."""
    text = measured[measured.index("| scenario |"):].split("\n\n")[0]
    lines = [[cell.strip() for cell in line.strip("| ").split("|")] for line in text.splitlines()]
    return lines[0][1:], [(line[0], [float(value) for value in line[1:]]) for line in lines[2:]]


def draw(measured):
    policies, rows = table(measured)
    height = ROW * len(rows) + 110
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" font-family="sans-serif" font-size="13">',
           f'<rect width="{WIDTH}" height="{height}" fill="#ffffff"/>',
           '<text x="12" y="24" font-weight="bold" font-size="14">How many times worse a policy is than the best one (left is better)</text>']
    for place, policy in enumerate(policies):
        out += [f'<circle cx="{24 + place * 122}" cy="46" r="6" fill="{COLOURS[policy]}"/>', f'<text x="{35 + place * 122}" y="50">{policy}</text>']
    bottom = 70 + ROW * len(rows)
    for ten in range(TENS_MAX + 1):
        x = LABEL + ten * SCALE
        out += [f'<line x1="{x}" y1="66" x2="{x}" y2="{bottom}" stroke="#dddddd"/>', f'<text x="{x}" y="{bottom + 18}" text-anchor="middle">{10 ** ten}x</text>']
    for place, (title, values) in enumerate(rows):
        y = 70 + ROW * place + ROW // 2
        out.append(f'<text x="{LABEL - 14}" y="{y + 4}" text-anchor="end">{html.escape(title.split(":")[0])}</text>')
        for policy, value in zip(policies, values):
            tens = min(TENS_MAX, math.log10(max(value, ONE_CALL) / max(min(values), ONE_CALL)))
            out.append(f'<circle cx="{LABEL + tens * SCALE:.0f}" cy="{y}" r="6" fill="{COLOURS[policy]}" fill-opacity="0.85"/>')
    return "\n".join([*out, "</svg>"]) + "\n"


def main():
    with open(os.path.join(HERE, "README.md"), encoding="utf-8") as file:
        picture = draw(file.read())
    with open(os.path.join(HERE, "policies.svg"), "w", encoding="utf-8") as file:
        file.write(picture)


if __name__ == "__main__":
    main()
