"use strict";
// A key: its values, what its context covers, and its replicas.

const SHOWN = 2000;  // letters of a value

/// A context is a seal of 16 bytes and a version vector: the format, then for each writer its id and a number.
function versionsOf(context) {
  const bytes = Uint8Array.from(atob(context.replaceAll("-", "+").replaceAll("_", "/")), letter => letter.charCodeAt(0));
  let at = 16;
  const number = () => {
    let [value, factor] = [0, 1];
    for (; at < bytes.length; factor *= 128) {
      const byte = bytes[at++];
      value += (byte % 128) * factor;
      if (byte < 128) return value;
    }
    return NaN;
  };
  if (bytes[at++] !== 1) return [];
  const versions = [];
  for (let left = number(); left > 0 && at + 8 < bytes.length; --left) {
    const writer = [...bytes.slice(at, at + 8)].reverse().map(byte => byte.toString(16).padStart(2, "0")).join("");
    at += 8;
    versions.push({ writer, writes: number() });
  }
  return versions;
}

const writerOf = id => html("code", { title: id }, id.slice(0, 6));

function originElement(origin) {
  if (!origin) return "";
  return html("small", { class: "line" }, `written ${new Date(origin.written_ms).toLocaleString()}: write `,
    `${plain.format(origin.write)} of `, writerOf(origin.writer));
}

/// What each node did for the read that found this.
function traceElement(trace, nodes) {
  const nameOf = id => nodes.find(node => node.id === id)?.name ?? id;
  return html("details", {}, html("summary", {}, `Read in ${timed(trace.at(-1).after_us / 1e6)}: what each node did`),
    html("table", {}, html("tbody", {}, trace.map(({ after_us: after, node, what }) => html("tr", {},
      html("td", { class: "amount" }, `${(after / 1000).toFixed(2)} ms`), html("th", { scope: "row" }, nameOf(node)),
      html("td", {}, what))))));
}

function valueElement(value, origin) {
  if (value.path)
    return html("li", {}, html("a", { href: value.path, download: "value" }, `Save its ${sized(value.size)}`), originElement(origin));
  const isText = typeof value === "string";
  const text = isText ? value : value.base64;
  const size = isText ? new TextEncoder().encode(text).length : atob(text).length;
  const cut = text.length > SHOWN ? `, the first ${plain.format(SHOWN)} letters` : "";
  return html("li", {}, html("pre", { tabindex: text.length > 200 && "0" }, text.slice(0, SHOWN)),
    html("small", {}, `${size < 1024 ? counted(size, "byte") : sized(size)}${isText ? "" : ", no text: in base64"}${cut}`),
    originElement(origin));
}

function foundElements({ values, context, origins, trace, other_kind: otherKind }, partition, replicas, nodes) {
  const versions = context ? versionsOf(context) : [];
  const heading = values.length > 1 ? `${values.length} siblings, written without knowledge of each other` :
    values.length === 1 ? "One value" : otherKind ? "There is no such plain key" :
    versions.length ? "Deleted, or never written" : "There is no such key";
  return [
    html("h3", {}, heading),
    otherKind ? html("p", {}, "An atomic key has this name, as do the keys of Redis clients. ",
      html("code", {}, "kvcli atomic get"), " reads it.") : "",
    html("ul", { class: "values" }, values.map((value, i) => valueElement(value, origins?.[i]))),
    html("dl", {},
      html("dt", {}, "Replicas"), html("dd", {}, replicas.map((node, i) => [i ? ", " : "", html("b", {}, node.name),
        node.tone === "good" ? "" : ` (${node.words})`]).flat(), ` – partition ${partition}`),
      versions.length ? [html("dt", {}, "Context"), html("dd", {}, versions.map(({ writer, writes }) =>
        html("span", { class: "line" }, "covers writer ", writerOf(writer),
          ` up to its write ${plain.format(writes)}`)))] : []),
    trace ? traceElement(trace, nodes) : "",
  ];
}

/// A batch of one takes every key as it is, "..", too, which is none in an address.
async function lookUp(bucket, key) {
  const response = await fetch(ownUrl("/v1/batch/get?trace=1&other_kind=1"), {
    method: "POST", headers: { Accept: "application/json" }, body: JSON.stringify([{ key, bucket }]),
  });
  const answer = await response.json();
  const error = response.ok ? answer.items[0].error : answer;
  if (error) throw new Error(error.message);
  return answer.items[0];
}
