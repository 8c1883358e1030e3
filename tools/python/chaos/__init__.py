"""kvchaos: injects faults into a cluster of `lab`, records what its clients see, and has that history checked."""
