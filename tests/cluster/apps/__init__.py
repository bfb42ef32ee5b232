"""The applications of lists.py: pods that register, and readers that keep lists of them."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "support"))
