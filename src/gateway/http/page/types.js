// The parts of the node's answers that the page reads (docs/reference/results.md). Only tsc uses this file.

/** @typedef {string | {base64: string}} Bytes */

/** @typedef {{name: string, writable_buckets?: Bytes[]}} NodeInfo Without the list, the user may write every bucket. */

/** @typedef {{requests: number, failed: number, shed: number, p50_us?: number, p99_us?: number}} Load */
/** @typedef {{pairs: number, verified: number, differing: number, fetched_bytes: number}} RepairSummary */
/**
 * @typedef {{keys: number, data_bytes: number, disk_free_bytes?: number, memory_bytes: number,
 *   memory_limit_bytes: number, uptime_seconds: number, load?: Load, overload?: string, repair?: RepairSummary}} Usage
 */
/**
 * @typedef {{id: string, name: string, state: "alive" | "suspect" | "dead" | "left", peer: string, in_ring: boolean,
 *   self: boolean, release: string, machine?: string, standing?: string, usage?: Usage, disconnected?: boolean,
 *   lag?: {hints: number, age_ms: number}}} Member
 */
/**
 * @typedef {{partitions: number, members: Member[], assignment: number[][],
 *   moving: {partition: number, present: number[], next: number[]}[]}} Ring
 */
/**
 * @typedef {{node: string, arriving: number, arrived: number, rows: number, bytes: number, waits_for: string[],
 *   silent: boolean}} PendingReplica
 */
/**
 * @typedef {{stage: string, moving: number, since_ms: number, joining: string[], leaving: string[],
 *   newcomers: PendingReplica[]}} Change
 */
/** @typedef {{what: string, advice: string}} Problem */
/** @typedef {{time_ms: number, text: string}} ClusterEvent */
/** @typedef {{bucket: Bytes, name?: Bytes, items: number, bytes: number}} CollectionSize */
/**
 * @typedef {{name: string, direction: "from" | "to" | "feed", state: string, lag_ms?: number, lag_bytes: number,
 *   partitions_behind: number, partitions_unreported: number}} SiteLink
 */
/** @typedef {{bucket?: Bytes, site: string, moving: boolean}} Home */
/**
 * @typedef {{ready: boolean, replicas: number, partitions: number, partitions_below_quorum: number,
 *   partitions_degraded: number, failures_tolerated?: number, members: Member[], change: Change | null,
 *   waiting: {node: string, name: string, peer: string}[], problems: Problem[], warnings?: string[],
 *   garbage: {kind: string, text: string}[], others: {node: string, missed: string[]}[], backup_age_ms?: number,
 *   upgrade_pending: boolean, collections?: CollectionSize[], load?: Load, events?: ClusterEvent[],
 *   links?: SiteLink[], homes?: Home[]}} Status
 */

/**
 * @typedef {{name: Bytes, keys?: number, bytes?: number, items?: number, conflicts: string, ttl_ms?: number,
 *   r?: string | number, w?: string | number, compression?: string, atomic_items?: boolean}} Bucket
 */
/** @typedef {{buckets: Bucket[], warning?: string}} BucketList */
/**
 * @typedef {{size: number, text?: string, base64?: string, path?: string, truncated?: boolean, content_type?: Bytes,
 *   ttl_ms?: number, origin?: WriteOrigin}} Content contentsOf() adds the origin.
 */
/** @typedef {{written_ms: number, write: number, writer: string}} WriteOrigin */
/** @typedef {{after_us: number, node: string, what: string}} TraceStep */
/** @typedef {Bytes | [Bytes, Bytes | number]} RedisElement */
/**
 * A key of any kind. A plain key or an item has `values`, and an atomic key `value` or `elements`.
 * @typedef {{found: boolean, values?: Content[], context?: string, value?: Content | null, version?: number,
 *   ttl_ms?: number, type?: "hash" | "set" | "zset" | "list", elements?: RedisElement[], length?: number,
 *   origins?: WriteOrigin[], trace?: TraceStep[], position?: string}} Entry keyScreen() adds an item's position.
 */
/** @typedef {{items: (Entry & {key: Bytes})[], after: string}} EntryPage */
/** @typedef {{items: Entry[], position: string, more: boolean}} ItemChanges */
