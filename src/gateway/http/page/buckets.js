"use strict";
// The buckets, with their sizes and defaults.

const BUCKETS_PER_PAGE = 50;

/** Returns a bucket's defaults in the words of `kvcli bucket list`. @param {Partial<Bucket>} bucket */
const defaultsOf = (bucket) => ({
  Conflicts: bucket.conflicts ?? "siblings",
  TTL: ttlSetting(bucket.ttl_ms),
  R: String(bucket.r ?? "default"),
  W: String(bucket.w ?? "default"),
  Compression: bucket.compression ?? "zstd",
});

/** @param {View} view */
async function bucketDefaults(view) {
  /** @type {BucketList} */
  const { buckets } = await ask("/v1/bucket/list?defaults_only=1");
  const bucket = buckets.find(({ name }) => toName(name) === view.bucket);
  const defaults = { ...defaultsOf(bucket ?? {}), Items: bucket?.atomic_items ? "atomic" : "plain" };
  return Object.entries(defaults).map(([name, value]) => html("span", {}, `${name} `, html("b", {}, value)));
}

/** @param {View} view @returns {Promise<DataScreen>} */
async function bucketsScreen(view) {
  /** @type {BucketList} */
  const { buckets, warning } = await ask("/v1/bucket/list");
  const from = Number(view.from) || 0;
  const end = from + BUCKETS_PER_PAGE;
  const rows = buckets
    .slice(from, end)
    .map((bucket) => [
      link({ bucket: toName(bucket.name) }, bucketName(bucket.name)),
      plain.format(bucket.keys ?? 0),
      [plain.format(bucket.items ?? 0), bucket.atomic_items && " (atomic)"],
      sized(bucket.bytes ?? 0),
      ...Object.values(defaultsOf(bucket)),
    ]);
  const defaults = Object.fromEntries(Object.keys(defaultsOf({})).map((title) => [title, "amount optional"]));
  const columns = { Bucket: "name", Keys: "amount", Items: "amount optional", Size: "amount", ...defaults };
  const body = [
    rows.length > 0
      ? [
          table(columns, rows),
          note("Approximate, for one replica, after compression. The keys include atomic keys and items."),
        ]
      : html("p", {}, "No bucket with data or defaults was found among those that you may see."),
    warning && note(sentence(warning)),
    pager(from > 0 && {}, end < buckets.length && { from: String(end) }),
  ];
  return { view, body };
}
