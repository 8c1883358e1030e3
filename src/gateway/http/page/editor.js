"use strict";
// The buttons that change a key, and the form that they open.

/** For each action: its button, the form's title and submit button, and whether the user edits the text. */
const ACTIONS = {
  edit: { label: "Edit", title: "Edit the value", submit: "Save", hasText: true },
  ttl: { label: "Change TTL", title: "Change the TTL", submit: "Save", hasText: false },
  keep: {
    label: "Keep this one",
    title: "Keep one sibling, and delete the others?",
    submit: "Keep it",
    hasText: false,
  },
  merge: { label: "Merge into this one", title: "Replace all siblings", submit: "Save", hasText: true },
  delete: { label: "Delete", title: "Delete this key? This cannot be undone.", submit: "Delete", hasText: false },
};

/** The change in the form. @type {Draft | undefined} */
let openDraft;

/** @param {string} id */
const inputById = (id) => /** @type {HTMLInputElement} */ (byId(id));

/** @param {keyof typeof ACTIONS} action @param {number} [index] of the value */
const actionButton = (action, index, label = ACTIONS[action].label) =>
  html("button", { type: "button", class: "quiet", "data-action": action, "data-index": index }, label);

/** Returns the buttons for one value of a key, and why any are missing. @param {Entry} entry @param {number} index */
function valueActions(entry, index) {
  const contents = contentsOf(entry);
  const content = contents[index];
  if (content.truncated) return note("Load all of it to change it.");
  if (!isRewritable(content)) return note("The page cannot rewrite this value. Use kvcli to change it.");
  const hasSiblings = contents.length > 1;
  const edit = isEditable(content) && actionButton(hasSiblings ? "merge" : "edit", index);
  const buttons = hasSiblings ? [actionButton("keep", index), edit] : [edit, actionButton("ttl", index)];
  return [
    !edit && content.text && note("The text is too long to edit here, or mixes kinds of line ends."),
    html("div", { class: "actions" }, buttons),
  ];
}

/** @param {Entry} entry */
const keyActions = (entry) =>
  html("div", { class: "actions" }, actionButton("delete", undefined, entry.values?.[1] ? "Delete all" : undefined));

/** @param {boolean} isLocked */
function lockFields(isLocked) {
  for (const id of ["text", "ttl"]) inputById(id).readOnly = isLocked;
}

/** Opens the form for the button that was pressed. @param {MouseEvent} event */
function onAction(event) {
  const { action: name, index } = /** @type {HTMLElement} */ (event.target).dataset;
  if (!name || !shownEntry || [byId("found").ariaBusy, byId("editor").ariaBusy].includes("true")) return;
  const action = /** @type {keyof typeof ACTIONS} */ (name);
  const { title, submit, hasText } = ACTIONS[action];
  const content = index === undefined ? undefined : contentsOf(shownEntry)[Number(index)];
  openDraft = { action, view: shownView, seen: shownEntry, content };
  show("outcome");
  show("editor-title", title);
  show("kept", action === "keep" && content && [valuePreview(content), small(` ${sized(content.size)}`)]);
  show("submit", submit);
  inputById("text").value = hasText ? (content?.text ?? "") : "";
  inputById("ttl").value = "";
  inputById("ttl").required = action === "ttl";
  inputById("ttl").placeholder = action === "ttl" ? "" : "unchanged";
  lockFields(false);
  byId("text-field").hidden = !hasText;
  byId("ttl-field").hidden = !content;
  byId("editor").hidden = false;
  byId(hasText ? "text" : action === "ttl" ? "ttl" : "cancel").focus();
}

function closeEditor() {
  const opener = openDraft && byId("found").querySelector(`[data-action="${openDraft.action}"]`);
  if (byId("editor").contains(document.activeElement))
    (opener instanceof HTMLElement ? opener : byId("data-title")).focus();
  openDraft = undefined;
  byId("editor").hidden = true;
}

/** Closes the form, unless the next view shows the same key. @param {View} view */
function leaveKey(view) {
  /** @param {View} one */
  const place = (one) => [one.bucket, kindOf(one).path, one.collection, one.key].join("&");
  if (openDraft && place(openDraft.view) === place(view)) return;
  closeEditor();
  show("outcome");
}

/**
 * Writes a draft, unless its key has changed. Returns what happened, and a message for the user.
 * @param {Draft} draft
 * @returns {Promise<["done" | "changed" | "refused" | "in doubt", string]>}
 */
async function commit(draft) {
  const changed = "The key has changed since you read it. Nothing was written.";
  const [text, ttl] = [inputById("text").value, inputById("ttl").value.trim()];
  let write = draft.inDoubt;
  try {
    if (!write) {
      // The context alone would keep a later write too, but as a sibling that applications must merge.
      const present = await readEntry(draft.view);
      if (!isUnchanged(draft.seen, present)) return ["changed", changed];
      write = writeOf(draft, present, text, ttl);
    }
    /** @type {{siblings?: number}} */
    const { siblings = 0 } = await ask(write.path, write.options);
    const done = draft.content ? "Saved." : "Deleted.";
    const raced = siblings > (draft.content ? 1 : 0);
    return ["done", raced ? `${done} Another client has written meanwhile, and its value was kept.` : done];
  } catch (error) {
    if (error instanceof Refusal && error.errorName === "CONDITION_FAILED") return ["changed", changed];
    if (!draft.inDoubt && !(write && leavesDoubt(error)))
      return ["refused", `Nothing was written. ${explanation(error)}`];
    draft.inDoubt = write;
    return ["in doubt", `The change may or may not be stored. It is safe to send it again. ${explanation(error)}`];
  }
}

/** @param {SubmitEvent} event */
async function onSubmit(event) {
  event.preventDefault();
  const draft = openDraft;
  if (!draft || byId("editor").ariaBusy === "true") return;
  byId("editor").ariaBusy = "true";
  lockFields(true);
  show("outcome", "Sending …");
  const [outcome, message] = await commit(draft);
  if (outcome !== "in doubt") draft.inDoubt = undefined;
  // The user may have moved on, and a refresh then shows another key.
  if (draft === openDraft && (outcome === "done" || outcome === "changed")) await refreshData();
  const isOpen = draft === openDraft;
  const name = !isOpen && [printable(fromName(draft.view.key ?? "")), ": "];
  show("outcome", html("span", { class: outcome !== "done" && "error" }, name, message));
  byId("editor").ariaBusy = "false";
  if (!isOpen) return;

  lockFields(outcome === "in doubt");
  if (outcome === "in doubt") show("submit", "Send again");
  else if (outcome === "changed" && ACTIONS[draft.action].hasText) {
    // The user keeps the text, and may now replace the values that have appeared below it.
    [draft.view, draft.seen] = [shownView, shownEntry ?? draft.seen];
    show("submit", "Save anyway");
    byId("outcome").focus(); // a repeated Enter must not confirm that
  } else if (outcome !== "refused") closeEditor();
}
