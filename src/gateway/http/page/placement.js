"use strict";
// Which partition a key is in: by XXH3_64 with seed 0 (docs/reference/protocol.md).

const xxh3 = (() => {
  const MASK = (1n << 64n) - 1n;
  const HALF = 0xffffffffn;
  const [P32_1, P32_2, P32_3] = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn];
  const [P64_1, P64_2, P64_3] = [0x9e3779b185ebca87n, 0xc2b2ae3d27d4eb4fn, 0x165667b19e3779f9n];
  const [P64_4, P64_5] = [0x85ebca77c2b2ae63n, 0x27d4eb2f165667c5n];
  const SECRET =
    "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221" +
    "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb" +
    "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e";

  /** @param {Uint8Array} bytes */
  const viewOf = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const secret = viewOf(Uint8Array.from(SECRET.match(/../g) ?? [], (byte) => parseInt(byte, 16)));
  /** @param {DataView} view @param {number} at */
  const word = (view, at) => view.getBigUint64(at, true);
  /** @param {DataView} view @param {number} at */
  const half = (view, at) => BigInt(view.getUint32(at, true));

  /** @param {bigint} left @param {bigint} right */
  const fold = (left, right) => ((left * right) & MASK) ^ ((left * right) >> 64n);
  /** @param {bigint} hash */
  const avalanche = (hash) => {
    const mixed = ((hash ^ (hash >> 37n)) * 0x165667919e3779f9n) & MASK;
    return mixed ^ (mixed >> 32n);
  };
  /** @param {DataView} data @param {number} at @param {number} key */
  const mix16 = (data, at, key) => fold(word(data, at) ^ word(secret, key), word(data, at + 8) ^ word(secret, key + 8));
  /** @param {bigint} number */
  const swapped = (number) => {
    const view = new DataView(new ArrayBuffer(8));
    view.setBigUint64(0, number);
    return word(view, 0);
  };

  /** @param {DataView} data @param {number} size */
  function upTo16(data, size) {
    const length = BigInt(size);
    if (size > 8) {
      const low = word(data, 0) ^ word(secret, 24) ^ word(secret, 32);
      const high = word(data, size - 8) ^ word(secret, 40) ^ word(secret, 48);
      return avalanche((length + swapped(low) + high + fold(low, high)) & MASK);
    }
    if (size > 3) {
      let hash = (half(data, size - 4) + (half(data, 0) << 32n)) ^ word(secret, 8) ^ word(secret, 16);
      hash ^= (((hash << 49n) | (hash >> 15n)) & MASK) ^ (((hash << 24n) | (hash >> 40n)) & MASK);
      hash = (hash * 0x9fb21c651e98df25n) & MASK;
      hash ^= (hash >> 35n) + length;
      hash = (hash * 0x9fb21c651e98df25n) & MASK;
      return hash ^ (hash >> 28n);
    }
    /** @param {number} at */
    const byte = (at) => BigInt(data.getUint8(at));
    let hash = (byte(0) << 16n) | (byte(size >> 1) << 24n) | byte(size - 1) | (length << 8n);
    hash ^= half(secret, 0) ^ half(secret, 4);
    hash = ((hash ^ (hash >> 33n)) * P64_2) & MASK;
    hash = ((hash ^ (hash >> 29n)) * P64_3) & MASK;
    return hash ^ (hash >> 32n);
  }

  /** @param {DataView} data @param {number} size */
  function upTo240(data, size) {
    let sum = BigInt(size) * P64_1;
    if (size <= 128) {
      for (let i = (size - 1) >> 5; i >= 0; --i)
        sum += mix16(data, 16 * i, 32 * i) + mix16(data, size - 16 * (i + 1), 32 * i + 16);
      return avalanche(sum & MASK);
    }
    for (let i = 0; i < 8; ++i) sum += mix16(data, 16 * i, 16 * i);
    sum = avalanche(sum & MASK);
    for (let i = 8; i < size >> 4; ++i) sum += mix16(data, 16 * i, 16 * (i - 8) + 3);
    return avalanche((sum + mix16(data, size - 16, 119)) & MASK);
  }

  /** @param {DataView} data @param {number} size */
  function long(data, size) {
    const sums = [P32_3, P64_1, P64_2, P64_3, P64_4, P32_2, P64_5, P32_1];
    /** @param {number} at @param {number} key */
    const takeStripe = (at, key) => {
      for (let i = 0; i < 8; ++i) {
        const plain = word(data, at + 8 * i);
        const keyed = plain ^ word(secret, key + 8 * i);
        sums[i ^ 1] = (sums[i ^ 1] + plain) & MASK;
        sums[i] = (sums[i] + (keyed & HALF) * (keyed >> 32n)) & MASK;
      }
    };
    for (let stripe = 0; stripe < Math.floor((size - 1) / 64); ++stripe) {
      takeStripe(64 * stripe, 8 * (stripe % 16));
      if (stripe % 16 === 15)
        sums.forEach((sum, i) => {
          sums[i] = ((sum ^ (sum >> 47n) ^ word(secret, 128 + 8 * i)) * P32_1) & MASK;
        });
    }
    takeStripe(size - 64, 121);
    let hash = BigInt(size) * P64_1;
    for (let i = 0; i < 8; i += 2)
      hash += fold(sums[i] ^ word(secret, 11 + 8 * i), sums[i + 1] ^ word(secret, 19 + 8 * i));
    return avalanche(hash & MASK);
  }

  return (/** @type {Uint8Array} */ bytes) => {
    const size = bytes.length;
    return (size <= 16 ? upTo16 : size <= 240 ? upTo240 : long)(viewOf(bytes), size);
  };
})();

/** Returns the token of a view's key or collection. @param {View} view */
function tokenOf({ bucket, kind, collection, key }) {
  let name = `${kind === "atomic" ? "%ffstarling%00a" : ""}${bucket}%00${key}`;
  if (collection) {
    const { length } = rawBytes(fromName(collection));
    name = `%ffstarling%00s${bucket}%00%${hex(length >> 8)}%${hex(length & 255)}${collection}`;
  }
  return xxh3(rawBytes(fromName(name)));
}

/** @param {View} view @param {number} partitions */
const partitionOf = (view, partitions) => Number((tokenOf(view) * BigInt(partitions)) >> 64n);
