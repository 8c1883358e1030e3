"use strict";
// Shows the view that the address names, and keeps that of the cluster current.

const REFRESH_MS = 2000;

/** Where the user has left each address, for the back button. @type {Map<string, {top: number, href?: string}>} */
const positions = new Map();
/** False after a denial, because each further one would be a line in the audit log. */
let mayMonitor = true;

const isDataShown = () => location.hash.startsWith("#data");

/** Loads the view in the address. Returns false if the user has moved on meanwhile. */
async function loadView() {
  const isData = isDataShown();
  leaveKey(addressedView());
  show("views", tab("#cluster", "Cluster", !isData), tab("#data", "Data", isData));
  if (isData && byId("data-view").hidden) showData({ view: viewAt(location.hash), body: note("Reading …") });
  byId("cluster-view").hidden = isData;
  byId("data-view").hidden = !isData;
  if (isData) return refreshData();
  dataLoading.abort();
  mayMonitor = await refreshCluster();
  if (!mayMonitor && !location.hash) location.replace("#data");
  return !isDataShown();
}

/** @param {HashChangeEvent} event */
async function onNavigation(event) {
  const focused = document.activeElement;
  positions.set(new URL(event.oldURL).hash, { top: scrollY, href: focused?.getAttribute("href") ?? undefined });
  const position = history.state === "visited" ? positions.get(location.hash) : undefined;
  const keepsFocus = focused?.closest("form, .tabs");
  history.replaceState("visited", "");
  if (!(await loadView())) return;

  document.forms[0].reset();
  const origin = [...document.links].find((one) => one.getAttribute("href") === position?.href);
  if (origin) origin.focus();
  else if (!keepsFocus || !focused?.isConnected) byId("data-title").focus();
  scrollTo(0, position?.top ?? 0);
}

async function keepClusterCurrent() {
  try {
    if (mayMonitor && !document.hidden && !isDataShown()) mayMonitor = await refreshCluster();
  } finally {
    setTimeout(keepClusterCurrent, REFRESH_MS);
  }
}

history.scrollRestoration = "manual";
history.replaceState("visited", "");
addEventListener("hashchange", onNavigation);
addEventListener("beforeunload", (event) => hasUnsavedInput() && event.preventDefault());
byId("search").addEventListener("submit", onSearch);
byId("found").addEventListener("click", onAction);
byId("editor").addEventListener("submit", onSubmit);
// The second half of a double click must not confirm "Save anyway".
byId("submit").addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
byId("cancel").addEventListener("click", closeEditor);
byId("refresh").addEventListener("click", refreshData);
loadView().finally(() => setTimeout(keepClusterCurrent, REFRESH_MS));
