"""aborted_join_test.py KVSIM: requests at a joining node, in the moment in which its join is aborted."""

import subprocess
import sys

run = subprocess.run([sys.argv[1], "--seed", "121305", "--feed"], capture_output=True, text=True, check=False)
violations = [line for line in run.stdout.splitlines() if line.startswith("VIOLATION")]
assert violations, "the fault no longer shows: if it is fixed, make this seed an ordinary test"
assert all(" availability: " in line and "NOT_READY" in line for line in violations), violations
print("known fault: a joiner refuses requests that are possible while its join is aborted")
