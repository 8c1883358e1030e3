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

const NOT_REWRITABLE = "The page cannot rewrite this value. Use kvcli to change it.";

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
  if (!isRewritable(content)) return note(NOT_REWRITABLE);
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

/** Returns whether the form holds input that is not stored. */
const hasUnsavedInput = () =>
  Boolean(openDraft) && ["text", "ttl"].some((id) => inputById(id).value !== inputById(id).defaultValue);

/** Requires a TTL if the draft is to change it, or if no value is left to take it from. @param {Draft} draft */
function showTtlField({ action, seen, content }) {
  const field = inputById("ttl");
  field.required = action === "ttl" || !seen.found;
  if (!seen.found && !content?.ttl_ms) field.value ||= "never";
  field.placeholder = field.required ? "" : "unchanged";
}

/** @param {Draft} draft */
const keyLink = ({ view }) => link(view, printable(fromName(view.key ?? "")));

/** Opens the form for the button that was pressed. @param {MouseEvent} event */
function onAction(event) {
  const { action: name, index } = /** @type {HTMLElement} */ (event.target).dataset;
  if (!name || !shownEntry || [byId("found").ariaBusy, byId("editor").ariaBusy].includes("true")) return;
  if (openDraft && hasUnsavedInput()) {
    show("outcome", html("span", { class: "error" }, "Save or cancel your change of ", keyLink(openDraft), " first."));
    return byId("outcome").focus();
  }
  const action = /** @type {keyof typeof ACTIONS} */ (name);
  const { title, submit, hasText } = ACTIONS[action];
  const content = index === undefined ? undefined : contentsOf(shownEntry)[Number(index)];
  openDraft = { action, view: shownView, seen: shownEntry, content, index: Number(index ?? -1) };
  show("outcome");
  show("editor-title", title);
  show("kept", action === "keep" && content && [valuePreview(content), small(` ${sized(content.size)}`)]);
  show("submit", submit);
  inputById("text").defaultValue = hasText ? (content?.text ?? "").replace(/\r\n?/g, "\n") : "";
  /** @type {HTMLFormElement} */ (byId("editor")).reset();
  showTtlField(openDraft);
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

/** @param {View} view */
const placeOf = (view) => [view.bucket, kindOf(view).path, view.collection, view.key].join("&");

/** Shows the form only with its key. Elsewhere it is closed, or hidden if it has unsaved input. @param {View} view */
function leaveKey(view) {
  const isOwnKey = openDraft && placeOf(openDraft.view) === placeOf(view);
  if (isOwnKey && !byId("editor").hidden) return;
  if (!isOwnKey && !hasUnsavedInput()) closeEditor();
  byId("editor").hidden = !isOwnKey;
  show("outcome", openDraft && !isOwnKey && ["Your change of ", keyLink(openDraft), " is still open."]);
}

/**
 * Writes a draft, unless its key has changed. Returns what happened, and a message for the user.
 * @param {Draft} draft
 * @returns {Promise<["done" | "changed" | "refused" | "in doubt", string]>}
 */
async function commit(draft) {
  const changed = "The key has changed since you read it. Nothing was written.";
  const [text, ttl] = [inputById("text").value, inputById("ttl").value.trim()];
  if (draft.content && !keepsType(draft.content)) return ["refused", `Nothing was written. ${NOT_REWRITABLE}`];
  let write = draft.inDoubt;
  let age = "";
  try {
    if (!write) {
      // The context alone would keep a later write too, but as a sibling that applications must merge.
      const present = await readEntry(draft.view);
      if (!(await isUnchanged(draft, present))) return ["changed", changed];
      write = writeOf(draft, present, text, ttl);
    } else if (draft.seen.version === undefined) {
      // A context is no condition: if the first attempt was lost, this one could bring back a value that is gone.
      const present = await readEntry(draft.view);
      if (!showsResult(present, write) && !(await isUnchanged(draft, present)))
        return ["changed", "The key has changed, so nothing was sent again. The first attempt may have been stored."];
      age = `&retry_age=${Math.max(1, Date.now() - write.firstSent)}ms`; // a TTL then counts from the first attempt
    }
    /** @type {{siblings?: number}} */
    const { siblings = 0 } = await ask(write.path + age, write.options);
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
  const isShown = () => draft === openDraft && !byId("editor").hidden;
  if (isShown() && (outcome === "done" || outcome === "changed")) await refreshData();
  const name = !isShown() && [keyLink(draft), ": "];
  show("outcome", html("span", { class: outcome !== "done" && "error" }, name, message));
  byId("editor").ariaBusy = "false";
  if (draft !== openDraft) return;

  lockFields(outcome === "in doubt");
  if (outcome === "in doubt") show("submit", "Send again");
  else if (outcome === "changed" && ACTIONS[draft.action].hasText) {
    // The user keeps the text, and may now replace the values that have appeared below it.
    if (shownEntry && placeOf(shownView) === placeOf(draft.view)) rebase(draft, shownView, shownEntry);
    showTtlField(draft);
    show("submit", "Save anyway");
    byId("outcome").focus(); // a repeated Enter must not confirm that
  } else if (outcome !== "refused") closeEditor();
}
