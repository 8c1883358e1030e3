"use strict";
// Builds and updates elements. Strings enter the page only as text.

/** @typedef {Node | string | false | undefined | Children} Child */
/** @typedef {{[index: number]: Child, length: number}} Children An array. JSDoc allows no direct recursion. */
/** @typedef {Record<string, string | number | false | undefined>} Attributes */

/** Encloses the escapes in a string, which get a colour of their own. No UTF-8 text has this lone surrogate. */
const ESCAPE_MARK = "\udfff";

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {Element} element @param {Attributes} attributes @param {Child[]} children @returns {Element} */
function filled(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes))
    if (value !== undefined && value !== false) element.setAttribute(name, String(value));
  for (const child of children) {
    if (!child) continue;
    if (Array.isArray(child)) filled(element, {}, child);
    else if (typeof child === "string")
      for (const [i, part] of child.split(new RegExp(ESCAPE_MARK, "u")).entries())
        element.append(i % 2 === 0 ? part : html("span", { class: "escape" }, part));
    else element.append(/** @type {Node} */ (child));
  }
  return element;
}

/** @param {string} name @param {Attributes} attributes @param {Child[]} children */
const html = (name, attributes = {}, ...children) => filled(document.createElement(name), attributes, children);

/** @param {string} name @param {Attributes} attributes @param {Child[]} children */
const svg = (name, attributes = {}, ...children) =>
  filled(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

/** @param {Child[]} children */
const note = (...children) => html("p", { class: "note" }, children);

/** @param {Child[]} children */
const small = (...children) => html("small", {}, children);

/** Returns an entry of a description list. @param {string} term @param {Child[]} children */
const fact = (term, ...children) => [html("dt", {}, term), html("dd", {}, children)];

/**
 * Returns a table. The cells of the class "name" are the headers of their rows.
 * @param {Record<string, string>} columns the class of each column, by its title
 * @param {Child[][]} rows
 */
function table(columns, rows) {
  const classes = Object.values(columns);
  /** @param {Child} content @param {number} i */
  const cell = (content, i) =>
    classes[i] === "name" ? html("th", { scope: "row" }, content) : html("td", { class: classes[i] }, content);
  const titles = Object.keys(columns).map((title, i) => html("th", { scope: "col", class: classes[i] }, title));
  const body = rows.map((row) => html("tr", {}, row.map(cell)));
  return html("table", {}, html("thead", {}, html("tr", {}, titles)), html("tbody", {}, body));
}

/** Gives `shown` the attributes and content of `next`. @param {Element} shown @param {Element} next */
function update(shown, next) {
  // "open" is the user's, who has unfolded a list.
  for (const name of shown.getAttributeNames())
    if (!next.hasAttribute(name) && name !== "open") shown.removeAttribute(name);
  for (const { name, value } of next.attributes)
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  const present = [...shown.childNodes];
  const wanted = [...next.childNodes];
  for (const surplus of present.slice(wanted.length)) surplus.remove();
  for (const [i, child] of wanted.entries()) {
    const old = present.at(i);
    if (!old) shown.append(child);
    else if (old instanceof Element && child instanceof Element && old.tagName === child.tagName) update(old, child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  }
}

/**
 * Sets an element's content. Changes only what differs, so that focus, selection and scroll positions stay.
 * @param {string} id @param {Child[]} children
 */
function show(id, ...children) {
  update(byId(id), filled(/** @type {Element} */ (byId(id).cloneNode(false)), {}, children));
}

/** Returns a list with its end folded away. @param {Element[]} items @param {number} shown @param {string} word */
function foldedList(items, shown, word) {
  const rest = items.slice(shown);
  return [
    items.length > 0 && html("ul", {}, items.slice(0, shown)),
    rest.length > 0 && html("details", {}, html("summary", {}, `${rest.length} ${word}`), html("ul", {}, rest)),
  ];
}
