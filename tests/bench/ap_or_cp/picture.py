"""Draws the time line as SVG. Shapes tell the marks apart, and colours only repeat that. The picture brings its own
background, for dark pages."""
import itertools

from score import SIDES, cells, disagreements, way

# In pixels.
LEFT, PLOT, RIGHT, TOP = 196, 690, 14, 112
THIN_ROW, LOOK_UP_ROW, PER_INSTANCE = 14, 31, 1.9
BAR_MAX = 7  # instances; a higher bar would reach into the next row
INK, FAINT, DEAD, MISSING, DIFFERENT = "#1a1a1a", "#8a8a8a", "#c2500a", "#1c5fa8", "#5b3a94"
FAILED = 'fill="url(#failed)" stroke="#444" stroke-width="0.6"'
BEYOND = f'fill="#fff" stroke="{MISSING}"'
EVENTS = {"kill_service": ("service", "killed"), "kill_leader": ("leader", "killed"), "restart": ("back", ""),
          "cut": ("one node", "cut off"), "heal": ("healed", ""),
          "kill_two": ("two nodes", "killed"), "overload": ("overload", ""), "relieve": ("over", ""),
          "lose_zone": ("zone lost,", "with a node")}
OUTAGES = ("overload", "kill_leader", "cut", "kill_two", "lose_zone")


def text(x, y, words, more=""):
    return f'<text x="{x:.1f}" y="{y:.1f}" {more}>{words}</text>'


def box(x, y, width, height, paint):
    return f'<rect x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" height="{height:.1f}" {paint}/>'


def rule(x, y, width):
    return box(x, y - 0.5, width, 1, f'fill="{FAINT}"')


def dots(x, y, width):
    return (f'<path d="M{x + 2:.1f} {y:.1f}h{max(width - 3, 0.1):.1f}" stroke="{DIFFERENT}" stroke-width="5" '
            'stroke-linecap="round" stroke-dasharray="0 6"/>')


def stretches(values):
    """Yields (first second, seconds, value) for each run of equal values, except those of 0 or False."""
    first = 0
    for value, group in itertools.groupby(values):
        length = len(list(group))
        if value:
            yield first, length, value
        first += length


def legend():
    y = 42
    return [rule(12, y, 22), text(39, y + 4, "correct"),
            box(100, y - 5, 22, 10, FAILED), text(127, y + 4, "fails"),
            rule(172, y, 30), box(178, y - 9, 18, 8, f'fill="{DEAD}"'), text(207, y + 4, "above: dead ones listed"),
            rule(366, y, 30), box(372, y + 1, 18, 8, f'fill="{MISSING}"'), text(401, y + 4, "below: live ones missing"),
            rule(562, y, 30), box(568, y + 1, 18, 8, BEYOND), text(597, y + 4, "missing, but across the cut"),
            dots(770, y, 22), text(797, y + 4, "sides disagree")]


class Picture:
    def __init__(self, run):
        self.run, self.scale = run, PLOT / run["seconds"]
        self.parts, self.y = [], TOP

    def x(self, second):
        return LEFT + second * self.scale

    def row(self, group, label, height):
        """Begins a row, and returns its middle."""
        middle = self.y + height / 2
        self.y += height
        self.parts += [text(12, middle + 4, group, 'font-style="italic"') if group else "",
                       text(LEFT - 8, middle + 4, label, 'text-anchor="end"')]
        return middle

    def bars(self, middle, counts, direction, paint):
        for first, length, count in stretches(counts):
            height = 1.5 + min(count, BAR_MAX) * PER_INSTANCE
            top = middle - 1 - height if direction < 0 else middle + 1  # the gap shows which side a bar is on
            self.parts.append(box(self.x(first), top, length * self.scale, height, paint))

    def numbers(self, y, counts, found, colour):
        """Writes the highest count behind each group of bars, where there is room."""
        highest = 0
        for second, count in enumerate(counts):
            highest = max(highest, count)
            ahead = slice(second, second + 2)
            if highest and not any(counts[ahead]) and not any(one.failed for one in found[ahead]):
                self.parts.append(text(self.x(second) + 2, y, highest, f'font-size="10" fill="{colour}"'))
                highest = 0

    def question(self, group, label, found, height):
        middle = self.row(group, label, height)
        self.parts += [box(LEFT, middle - 1, PLOT, 2, 'fill="#fff"'), rule(LEFT, middle, PLOT)]
        for first, length, _ in stretches(one.failed for one in found):
            self.parts.append(box(self.x(first), middle - 5, length * self.scale, 10, FAILED))
        dead, missing = [one.dead for one in found], [one.since_start + one.beyond for one in found]
        self.bars(middle, dead, -1, f'fill="{DEAD}"')
        self.bars(middle, missing, 1, BEYOND)
        self.bars(middle, [one.since_start for one in found], 1, f'fill="{MISSING}"')
        self.numbers(middle - 2, dead, found, DEAD)
        self.numbers(middle + 10, missing, found, MISSING)

    def system(self, run):
        self.parts += [box(12, self.y, LEFT + PLOT - 12, 1.5, f'fill="{INK}"'),
                       text(12, self.y + 17, f"{run['title']} {run['version']}", 'font-size="15" font-weight="bold"')]
        self.y += 22
        for side in SIDES:
            for question in run["questions"]:
                first = question == "register"
                self.question(side if first else "", way(run, question), cells(run, side, question),
                              THIN_ROW if first else LOOK_UP_ROW)
            self.y += 7
        for place, question in enumerate(run["questions"][1:]):
            middle = self.row("" if place else "disagree", way(run, question), THIN_ROW)
            self.parts += [dots(self.x(first), middle, length * self.scale)
                           for first, length, _ in stretches(disagreements(run, question))]
        self.y += 8

    def background(self):
        events, parts = self.run["events"], []
        for event, end in zip(events, [*(later["second"] for later in events[1:]), self.run["seconds"]]):
            x = self.x(event["second"])
            if event["event"] in OUTAGES:
                parts.append(box(x, 62, self.x(end) - x, self.y - 62, 'fill="#eeeeee"'))
            parts.append(box(x, 62, 0.6, self.y - 62, f'fill="{FAINT}"'))
            parts += [text(x + 4, 75 + 14 * line, words) for line, words in enumerate(EVENTS[event["event"]]) if words]
        for y in (TOP - 4, self.y + 13):
            parts += [text(self.x(second), y, second, 'text-anchor="middle" font-size="11"')
                      for second in range(0, self.run["seconds"], 10)]
            parts.append(text(LEFT - 12, y, "second", 'text-anchor="end" font-size="11"'))
        return parts


def draw(runs):
    picture = Picture(runs[0])
    for run in runs:
        picture.system(run)
    width, height = LEFT + PLOT + RIGHT, picture.y + 22
    title = "The same faults in each system. A second after each fault, one instance dies and one starts on each side."
    return "\n".join(filter(None, [
        (f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
         f'font-family="sans-serif" font-size="12" fill="{INK}" role="img"><title>{title}</title>'),
        '<pattern id="failed" width="4" height="4" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">',
        '<rect width="4" height="4" fill="#fff"/><rect width="1.6" height="4" fill="#222"/></pattern>',
        box(0, 0, width, height, 'fill="#fff"'), text(12, 21, title, 'font-size="14"'),
        *legend(), *picture.background(), *picture.parts, "</svg>"])) + "\n"
