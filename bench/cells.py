"""Reads the cells of printed tables, so that a ratio is always that of the figures beside it."""


def rows(text: str) -> dict[str, list[str]]:
    """The other cells of each row, by its first."""
    lines = [line.split("|")[1:-1] for line in text.splitlines() if line.startswith("|")]
    return {name.strip(): [cell.strip() for cell in cells] for name, *cells in lines}


def value(cell: str) -> float:
    """The number of a cell such as ``1,025 µs``, or 0 if it has none."""
    return float(cell.partition(" ")[0].replace(",", "")) if cell[:1].isdigit() else 0.0


def ratio(base: str, other: str) -> str:
    """How many times ``base`` the other cell is; empty unless both have a figure."""
    if not value(base) or not value(other):
        return ""
    times = value(other) / value(base)
    return f"{times:,.0f}" if times >= 100 else f"{times:.1f}" if times >= 1 else f"{times:.2f}"
