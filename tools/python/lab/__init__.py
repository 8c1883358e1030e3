"""Real nodes on this machine: their programs, ports, clusters, networks and disks. No other package starts a node."""
