// Keeps the element marked `data-follow` equal to the one at that address, for as long as it is marked `data-pending`.
// Only what the server changed is touched, so typed text, the focus, open folds and what scripts added all stay.

const MIN_POLL_MILLISECONDS = 1000, MAX_POLL_MILLISECONDS = 5000, LOAD_TIMEOUT_MILLISECONDS = 20000;
const shownNodes = new WeakMap();
let servedPart, updateCount = 0;

const buildElement = (tag, properties) => Object.assign(document.createElement(tag), properties);
const getNodeKey = node => node.dataset?.key ?? [node.nodeName, ...["id", "class", "action", "name"].map(name => node.getAttribute?.(name))].join();

async function loadPage(url, options) {
  const response = await fetch(url, { signal: AbortSignal.timeout(LOAD_TIMEOUT_MILLISECONDS), ...options });
  return { status: response.status, page: new DOMParser().parseFromString(await response.text(), "text/html") };
}

function linkNodes(servedNode, shownNode) {
  shownNodes.set(servedNode, shownNode);
  servedNode.childNodes.forEach((child, index) => linkNodes(child, shownNode.childNodes[index]));
  return shownNode;
}

function removeShownNode(shownNode) {
  const texts = [...shownNode.querySelectorAll?.("textarea") ?? []].map(field => field.value).filter(Boolean);
  shownNode.replaceWith(...texts.map(text => buildElement("p", { className: "note", role: "status", textContent: `This moved on before you sent: ${text}` })));
}

function mergeNode(oldNode, newNode) {
  const shownNode = shownNodes.get(oldNode);
  shownNodes.set(newNode, shownNode);
  if (!newNode.attributes) return shownNode;
  for (const { name } of oldNode.attributes) if (!newNode.hasAttribute(name)) shownNode.removeAttribute(name);
  for (const { name, value } of newNode.attributes) if (oldNode.getAttribute(name) !== value) shownNode.setAttribute(name, value);
  const unmatchedNodes = new Set(oldNode.childNodes), newChildren = [...newNode.childNodes];
  const takeMatch = isMatch => [...unmatchedNodes].find(node => isMatch(node) && unmatchedNodes.delete(node));
  // Scripts redraw times and plots, so a changed one is replaced whole.
  const matches = newChildren.map(child => takeMatch(node => node.isEqualNode(child))).map((match, index) => {
    const child = newChildren[index];
    return match ?? (child.matches?.(":not(time, .plot)") && takeMatch(node => getNodeKey(node) === getNodeKey(child)));
  });
  for (const node of unmatchedNodes) removeShownNode(shownNodes.get(node));
  let previousChild;
  newChildren.forEach((child, index) => {
    const match = matches[index], shownChild = match ? mergeNode(match, child) : linkNodes(child, document.importNode(child, true));
    const isInPlace = match && (!previousChild || previousChild.compareDocumentPosition(shownChild) & Node.DOCUMENT_POSITION_FOLLOWING);
    if (!isInPlace) previousChild ? previousChild.after(shownChild) : shownNode.prepend(shownChild);
    previousChild = shownChild;
  });
  return shownNode;
}

// Says why the page is behind, until a load succeeds. Signing in happens in another tab, so this one keeps its text and files.
function showLoadStatus(status) {
  const notice = document.getElementById("behind");
  if (notice?.dataset.status === `${status}`) return;
  notice?.remove();
  if (status === 200) return;
  const texts = { 401: "Your session has ended. What you typed is still here. ", 403: "You may no longer see this. ", 404: "This is no longer stored. " };
  const newNotice = buildElement("p", { id: "behind", className: "note warning", role: "alert" });
  newNotice.dataset.status = status;
  newNotice.append(texts[status] ?? "The service cannot be reached, so this page may be out of date. It keeps trying.");
  if (status === 401) newNotice.append(buildElement("a", { href: "/login", target: "_blank", textContent: "Sign in, in a new tab" }));
  document.querySelector("main").prepend(newNotice);
}

function rememberServedPart() {
  const shownPart = document.querySelector("[data-follow]");
  if (!servedPart && shownPart) linkNodes(servedPart = shownPart.cloneNode(true), shownPart);
}

// Returns the loaded page and whether it differed, or nothing if it could not be loaded.
async function updatePage() {
  rememberServedPart();
  const updateNumber = ++updateCount;
  const { status, page } = await loadPage(servedPart.dataset.follow, { redirect: "manual" }).catch(() => ({}));
  const newPart = page?.getElementById(servedPart.id);
  // A redirect has the status 0, and leads to a sign-in.
  showLoadStatus(status === 0 ? 401 : status);
  if (status !== 200 || !newPart || updateNumber !== updateCount) return;
  const focusedElement = document.activeElement, hasChanged = newPart.textContent !== servedPart.textContent;
  tellTimes(mergeNode(servedPart, newPart));
  servedPart = newPart;
  document.title = page.title;
  if (focusedElement !== document.activeElement) focusedElement.focus({ preventScroll: true });
  document.dispatchEvent(new CustomEvent("updated", { detail: page }));
  return { page, hasChanged };
}

// A page whose question streams in is ahead of the database, and waits.
async function followSubject(delay) {
  const isDue = !document.hidden && document.querySelector("body:not(.asking) [data-follow][data-pending]");
  const isQuiet = isDue && !(await updatePage())?.hasChanged;
  const nextDelay = isQuiet ? Math.min(1.3 * delay, MAX_POLL_MILLISECONDS) : MIN_POLL_MILLISECONDS;
  setTimeout(followSubject, nextDelay, nextDelay);
}

// This runs before the times are told, and so remembers the server's text.
document.addEventListener("readystatechange", rememberServedPart, { once: true });
setTimeout(followSubject, MIN_POLL_MILLISECONDS, MIN_POLL_MILLISECONDS);
