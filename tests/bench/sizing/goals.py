"""Compares a Spring fleet with the starter to one that fetches all changes, and judges it by its goals."""
from cluster_report import number
from phase import BETWEEN_NODES, CPU, FAILED, FROM_CLIENTS, MEGA, TO_EUREKA, TO_WATCHERS

BYTES_SHARE_MAX = 0.1  # of the fleet that fetches
GROWTH_MAX = 1.2  # of an application's cost, from the smallest fleet to the largest


def report(watching, fetching, steady, after_kill):
    """`watching` and `fetching` have the table of each size. The other arguments name phases."""
    small, large = min(watching), max(watching)
    columns = [(large, fetching[large]), (small, watching[small]), (large, watching[large])]

    def total(names, phases):
        return [sum(table[name]["phases"][phase] for name in names for phase in phases) for _, table in columns]

    def each(values, unit):
        return [value * unit / size for value, (size, _) in zip(values, columns, strict=True)]

    with_clients = total((FROM_CLIENTS, TO_WATCHERS, TO_EUREKA), [steady])
    all_bytes = each(total((FROM_CLIENTS, TO_WATCHERS, TO_EUREKA, BETWEEN_NODES), [steady]), MEGA)
    cpu_us = each(total([CPU], [steady]), 1e6 / 100)
    failed = total([FAILED], after_kill)
    figures = {"to and from clients when steady, MB/s": with_clients,
               "bytes a second for an application, also between nodes": all_bytes,
               "CPU time of the nodes for an application, µs a second": cpu_us,
               "failed requests after a node dies": failed}
    judged = [(f"bytes at {large:,}, over the fleet that fetches", with_clients[2] / with_clients[0], BYTES_SHARE_MAX),
              (f"failed requests after a node dies, at {large:,}", failed[2], 0),
              (f"bytes for an application, {large:,} over {small:,}", all_bytes[2] / all_bytes[1], GROWTH_MAX),
              (f"CPU time for an application, {large:,} over {small:,}", cpu_us[2] / cpu_us[1], GROWTH_MAX)]
    return "\n".join([
        f"| | {large:,} that fetch | {small:,} that only watch | {large:,} that only watch |", "|---|---|---|---|",
        *(f"| {what} | {' | '.join(map(number, values))} |" for what, values in figures.items()), "",
        "| goal | measured | at most | |", "|---|---|---|---|",
        *(f"| {what} | {value:.3g} | {most:g} | {'met' if value <= most else 'missed'} |"
          for what, value, most in judged)])
