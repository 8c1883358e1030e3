# A secured cluster of three on one machine. See docs/operate/containers.md.

# Compose finds the containers and volumes by this name, which 0.5.0 took from the directory. Another hides the data.
name: container

x-image: &image
  image: ${STARLING_IMAGE:-starling:0.7.0}
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-node: &node
  <<: *image
  restart: unless-stopped
  stop_grace_period: 1m
  depends_on:
    key: {condition: service_completed_successfully}

x-settings: &settings
  KVNODE_CLUSTER_SEEDS: db-1:4702,db-2:4702,db-3:4702
  KVNODE_NODE_PER_MACHINE: "3"
  KVNODE_SECURITY_CLUSTER_KEY: /etc/starling/key/cluster.key
  STARLING_CLUSTER_KEY: /etc/starling/key/cluster.key

services:
  key:
    <<: *image
    # Builds the image of all services if it is missing.
    build: {context: ../.., dockerfile: configs/container/Containerfile}
    command: [sh, -c, "cd /etc/starling/key && { test -e cluster.key || kvcli security init cluster.key; }"]
    volumes: ["key:/etc/starling/key"]
    healthcheck: {disable: true}

  db-1:
    <<: *node
    hostname: db-1
    environment: {<<: *settings, KVNODE_NODE_NAME: db-1, KVNODE_ANNOUNCE_PEER: "db-1:4702"}
    volumes: ["key:/etc/starling/key:ro", "db-1:/var/lib/starling"]
    ports: ["127.0.0.1:4701:4701", "127.0.0.1:4703:4703"]

  db-2:
    <<: *node
    hostname: db-2
    environment: {<<: *settings, KVNODE_NODE_NAME: db-2, KVNODE_ANNOUNCE_PEER: "db-2:4702"}
    volumes: ["key:/etc/starling/key:ro", "db-2:/var/lib/starling"]
    ports: ["127.0.0.1:4711:4701", "127.0.0.1:4713:4703"]

  db-3:
    <<: *node
    hostname: db-3
    environment: {<<: *settings, KVNODE_NODE_NAME: db-3, KVNODE_ANNOUNCE_PEER: "db-3:4702"}
    volumes: ["key:/etc/starling/key:ro", "db-3:/var/lib/starling"]
    ports: ["127.0.0.1:4721:4701", "127.0.0.1:4723:4703"]

  # Founds the cluster. It keeps running, because `up --wait` fails if a service exits that no other waits for.
  assemble:
    <<: *image
    restart: unless-stopped
    command: [kvcli, cluster, reconcile, db-1, db-2, db-3, --init, --keep-surplus, --watch]
    environment: {<<: *settings, STARLING_NODE: "db-1:4701,db-2:4701,db-3:4701"}
    volumes: ["key:/etc/starling/key:ro"]
    healthcheck:
      test: [CMD, kvcli, cluster, reconcile, db-1, db-2, db-3, --keep-surplus, --dry-run]
      timeout: 20s
    depends_on: [db-1, db-2, db-3]

volumes: {key: {}, db-1: {}, db-2: {}, db-3: {}}
