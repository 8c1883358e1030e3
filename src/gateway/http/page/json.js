"use strict";
// Indents JSON for display. Only white space changes: parsing would round numbers, and reorder or drop members.

const JSON_TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|\[\s*\]|\{\s*\}|[{}[\],:]|[^\s"{}[\],:]+/g;
const JSON_DEPTH_MAX = 32;

/** Returns a JSON object or array with one member on each line, and undefined for other text. @param {string} text */
function indentedJson(text) {
  try {
    if (typeof JSON.parse(text) !== "object") return undefined;
  } catch {
    return undefined;
  }
  let [indented, depth] = ["", 0];
  const newLine = () => `\n${"  ".repeat(depth)}`;
  for (const [token] of text.matchAll(JSON_TOKENS)) {
    if (token === "{" || token === "[") {
      if (++depth > JSON_DEPTH_MAX) return undefined;
      indented += token + newLine();
    } else if (token === "}" || token === "]") {
      --depth;
      indented += newLine() + token;
    } else if (token === ",") indented += token + newLine();
    else if (token === ":") indented += ": ";
    else indented += token.startsWith('"') ? token : token.replace(/\s+/, "");
  }
  return indented;
}
