// Asks over the event stream of the API and shows what the server rendered. Without it every form and link works as it is.

const $ = (selector, within = document) => within.querySelector(selector);
let asking = null, closing = false, shownPath = location.pathname;
const RETRY_SECONDS = [1, 3, 5, 10, 10, 15, 15, 30, 30];
const STOP_PATTERN = /^[^\p{L}\p{N}]*(?:(?:no|wait|please)[^\p{L}\p{N}]+)*stop(?:[^\p{L}\p{N}]+please)?[^\p{L}\p{N}]*$/iu;

// Without the part, the link's own page says why. Only a lost session or network leaves the person here, with their text.
async function loadLinkedPart(link, selector) {
  const { status, page } = await loadPage(link.href).catch(() => ({}));
  showLoadStatus(!status || status === 401 ? status : 200);
  const part = page && $(selector, page);
  if (!part && status && status !== 401) location.assign(link.href);
  return part;
}

async function* events(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const parts = (rest + value).split("\n\n");
    rest = parts.pop();
    for (const part of parts) {
      const data = part.split("\n").find(line => line.startsWith("data: "));
      if (data) yield { type: part.slice(7, part.indexOf("\n")), ...JSON.parse(data.slice(6)) };
    }
  }
}

class Answering {
  constructor(question) {
    this.key = crypto.getRandomValues(new Uint32Array(4)).join("-");
    this.titles = JSON.parse($("#pending").dataset.titles);
    this.turn = $("#pending").content.firstElementChild.cloneNode(true);
    $("h2", this.turn).textContent = question;
    this.status = $(".status", this.turn);
    this.brief = $(".brief", this.turn);
  }
  say(text) {
    this.brief.hidden = false;
    const line = document.createElement("p");
    line.textContent = text;
    this.brief.replaceChildren(line);
  }
  showDraft(html) {
    this.hasDraft = true;
    this.brief.hidden = false;
    this.brief.classList.add("prose");
    this.brief.replaceChildren(...new DOMParser().parseFromString(html, "text/html").body.childNodes);
  }
  planned(text) {
    this.plan ??= this.status.insertAdjacentElement("beforebegin", document.createElement("p"));
    this.plan.className = "note";
    this.plan.textContent = text;
  }
  started(event) {
    const about = ["name", "pod", "namespace", "kind", "query", "path", "text", "service"].map(key => event.args[key]).filter(Boolean);
    const said = `${this.titles[event.tool] || event.tool}${about.length ? `: ${about.join(" ")}` : ""}`;
    const step = document.createElement("li");
    step.className = "now";
    step.dataset.call = event.call;
    step.textContent = said;
    $(".steps", this.turn).append(step);
    $("summary small", this.turn).textContent = $(".steps", this.turn).children.length;
    this.status.textContent = `${said}…`;
  }
  finished(event) {
    const step = [...$(".steps", this.turn).children].findLast(each => each.dataset.call === event.call);
    if (step) step.className = event.error ? "failed" : "";
    if (step && event.error) step.append(`: ${event.error}`);
    if (event.tool === "diagnose" && event.summary && !this.hasDraft) this.say(event.summary);
  }
  take(event) {
    if (event.type === "status") event.by_model ? this.planned(event.text) : this.status.textContent = `${event.text}…`;
    if (event.type === "tool_started") this.started(event);
    if (event.type === "tool_finished") this.finished(event);
    if (event.type === "text") this.showDraft(event.html);
    if (event.type === "answer" && !(this.hasDraft && event.answer.mode !== "built-in")) this.say(event.answer.brief || event.answer.answer);
  }
  restart() {
    this.hasDraft = false;
    this.brief.hidden = true;
    $(".steps", this.turn).replaceChildren();
    this.status.textContent = "The connection broke. Reconnecting…";
    this.isReconnecting = true;
  }
  end(text, hint) {
    this.status.textContent = [text, hint].filter(Boolean).join(". ");
    this.status.classList.add("note");
    $(".working", this.turn)?.classList.remove("working");
    for (const step of this.turn.querySelectorAll(".now")) step.className = "failed";
  }
}

// Returns the service's answer or error. Returns nothing if the connection broke, or the service is away for a moment.
async function streamAnswer(turn, body, signal) {
  let result;
  try {
    const headers = { "content-type": "application/json", accept: "text/event-stream", "idempotency-key": turn.key };
    const response = await fetch("/api/v1/ask?draft", { method: "POST", headers, body, signal });
    if (response.status === 401) return { isSignedOut: true };
    if (turn.isReconnecting && response.headers.has("retry-after")) return;
    if (!response.ok) return await response.json();
    for await (const event of events(response.body)) {
      if (event.type === "answer" || event.type === "error") result = event;
      turn.take(event);
    }
  } catch {
    signal.throwIfAborted();
  }
  return result;
}

// With the same key, any replica continues the same question.
async function streamAnswerWithRetries(turn, body, signal) {
  for (const seconds of RETRY_SECONDS) {
    const result = await streamAnswer(turn, body, signal);
    if (result) return result;
    turn.restart();
    await waitSeconds(seconds, signal);
  }
  return streamAnswer(turn, body, signal);
}

function waitSeconds(seconds, signal) {
  return new Promise(resolve => {
    setTimeout(resolve, seconds * 1000);
    signal?.addEventListener("abort", resolve);
  });
}

// A question outlives its connection, so the service has to confirm the stop. Returns whether it stored the question.
async function stopQuestion(turn, shouldKeep) {
  const body = new URLSearchParams({ key: turn.key }), headers = { "idempotency-key": turn.key };
  const [url, request] = shouldKeep ? ["/ask/stop", { method: "POST", body }] : ["/api/v1/questions", { method: "DELETE", headers }];
  turn.end("Stopping…");
  for (const seconds of RETRY_SECONDS) {
    const { ok, status } = await fetch(url, { ...request, keepalive: true }).catch(() => ({}));
    if (ok) turn.end("Stopped. Nothing more is read for this question");
    if (ok) return shouldKeep && status === 200;
    if (status === 401) break;
    await waitSeconds(seconds);
  }
  turn.end("The service did not confirm the stop", "The question may still be answered");
}

// Returns the service's answer, or why there is none.
async function sendQuestion(turn, fields) {
  try {
    // The script for attachments may not have loaded.
    const attachments = await window.sendAttachments?.(fields.conversation, turn.status, asking.signal);
    if (attachments?.files) Object.assign($(".files", turn.turn), { hidden: false, textContent: `Attached: ${attachments.files.map(file => file.name).join(", ")}` });
    return await streamAnswerWithRetries(turn, JSON.stringify({ ...fields, ...attachments }), asking.signal) ?? {};
  } catch (error) {
    if (error.name === "AbortError") return { isStopped: true, isStored: await Promise.race([stopQuestion(turn, !asking.laterMessage), waitSeconds(5)]) };
    return error.name === "UploadError" ? { error: error.message, hint: "The question was not asked" } : { isSignedOut: error.name === "SignedOutError" };
  }
}

async function ask(question, conversation, cluster) {
  const turn = new Answering(question), place = `/conversations/${encodeURIComponent(conversation)}`;
  rememberServedPart();
  $(".unanswered")?.remove();
  $("#turns").append(turn.turn);
  if (location.pathname !== place) history.pushState({}, "", shownPath = place);
  asking = new AbortController();
  document.dispatchEvent(new Event("asking"));
  turn.turn.scrollIntoView({ block: "start" });
  turn.top = scrollY;
  const result = await sendQuestion(turn, { question, conversation, cluster });
  if (result.answer || result.isStored) await showStoredAnswer(turn, result.answer);
  const { laterMessage } = asking;
  asking = null;
  document.dispatchEvent(new Event("asking"));
  if (!result.answer) window.restoreAttachments?.(result.isStored);
  if (!result.answer && !result.isStored) returnQuestion(turn, laterMessage ? "" : question, result);
  if (laterMessage) ask(result.answer || result.isStored ? laterMessage : `${question}\n\n${laterMessage}`, conversation, cluster);
}

// A question that the service does not hold goes back into the field, in front of what was typed since.
function returnQuestion(turn, question, { isStopped, isSignedOut, error, hint }) {
  turn.turn.classList.add("unanswered");
  $("#question").value = [question, $("#question").value].filter(Boolean).join("\n\n");
  if (isSignedOut) showLoadStatus(401);
  if (isSignedOut) turn.turn.remove();
  else if (error) turn.end(error, hint);
  else if (!isStopped) turn.end("The service cannot be reached", "Ask again when you are connected");
}

async function showStoredAnswer(turn, answer) {
  const isUnmoved = Math.abs(scrollY - turn.top) < 5, earlierTurn = $("#newest");
  await updatePage();
  if ($("#newest") === earlierTurn) {
    if (!answer) return;
    turn.say(answer.answer);
    return turn.end(answer.limits[0]);
  }
  turn.turn.remove();
  if (isUnmoved) $("#newest").scrollIntoView({ block: "start" });
}

document.addEventListener("updated", ({ detail: page }) => {
  if (!$("#sidebar", page)) return;
  showSidebar($("#sidebar", page));
  const chips = $(".dock .chips", page);
  if (chips?.isEqualNode($(".dock .chips"))) return;
  $(".dock .chips")?.remove();
  if (chips) $(".composer").before(chips);
});

function showSidebar(sidebar) {
  tellTimes(sidebar);
  if ($("#sidebar:focus-within, #recent:popover-open") || sidebar.isEqualNode($("#sidebar"))) return;
  $("#sidebar")?.remove();
  $("main").before(sidebar);
}

document.addEventListener("asking", () => {
  const button = $(".composer button");
  button.textContent = asking ? "Stop" : "Ask";
  button.type = asking ? "button" : "submit";
  document.body.classList.toggle("asking", !!asking);
  // On a phone the focus would bring the keyboard up, over the answer.
  if (!asking && matchMedia("(pointer: fine)").matches) $("#question").focus({ preventScroll: true });
});

document.addEventListener("submit", event => {
  const form = event.target, field = $("#question");
  if (form.getAttribute("action") !== "/ask" || !field) return;
  event.preventDefault();
  const chosen = event.submitter?.name === "question" ? event.submitter.value : field.value;
  if (!chosen.trim() || (asking && chosen !== field.value)) return;
  if (chosen === field.value) field.value = "";
  // A message during a run stops it. Unless it says "stop", the question starts again with that message.
  if (asking) {
    asking.laterMessage = STOP_PATTERN.test(chosen) ? "" : chosen.trim();
    return asking.abort();
  }
  $("main").classList.remove("home");
  clearHome();
  $("main").append($(".dock"));
  // The current problems may still be loading: they must not appear below the answer.
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", clearHome);
  field.placeholder = "Ask further";
  ask(chosen.trim(), form.elements.conversation.value, form.elements.cluster?.value ?? "");
});

function clearHome() {
  for (const part of document.querySelectorAll("main > h1, main > h2, main > p, main > ul, main > .chips, main > .alert")) part.remove();
}

document.addEventListener("click", async event => {
  if (event.target === $(".composer button") && asking) return asking.abort();
  if (event.target.closest("#beside .close")) return close();
  const link = event.target.closest("a");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  if (link.matches(".copy")) {
    event.preventDefault();
    const text = await (await fetch(link.href)).text();
    await navigator.clipboard.writeText(text).then(() => (link.textContent = "Copied"), () => (location.href = link.href));
  } else if (link.matches(".share .link") && navigator.clipboard) {
    event.preventDefault();
    await navigator.clipboard.writeText(link.href).then(() => (link.textContent = "The link is copied. It"), () => {});
  } else if (link.matches(".cite, .open")) {
    event.preventDefault();
    open(link);
  }
});

// Evidence beside the answer; on a phone over it.
async function open(link) {
  const article = await loadLinkedPart(link, "#evidence");
  if (!article) return;
  const opener = link.closest("#beside") ? $("[aria-expanded=true]") : link;
  if ($("#beside")) remove();
  else history.pushState({}, "");
  const beside = document.createElement("aside"), bar = document.createElement("p"), button = document.createElement("button");
  beside.id = "beside";
  beside.setAttribute("aria-label", "Evidence");
  bar.className = "bar";
  button.className = "close";
  button.textContent = "Close";
  bar.append($(".soft", article), button, ...article.querySelectorAll(".others"));
  beside.append(bar, article);
  tellTimes(beside);
  $("main").after(beside);
  document.body.classList.add("split");
  opener?.setAttribute("aria-expanded", "true");
  button.focus({ preventScroll: true });
  const mark = $("mark", beside), lines = $(".plot + .lines", beside);
  if (mark && lines) lines.scrollTop = mark.offsetTop - lines.clientHeight / 2;
  else mark?.scrollIntoView({ block: "center" });
}

// The Back button of the browser closes it too: on a phone it covers the answer.
function close() {
  if (!$("#beside")) return;
  remove();
  closing = true;
  history.back();
}

function remove() {
  $("#beside").remove();
  document.body.classList.remove("split");
  const opener = $("[aria-expanded=true]");
  opener?.removeAttribute("aria-expanded");
  opener?.focus({ preventScroll: true });
}

document.addEventListener("keydown", event => {
  const typing = event.target.matches("textarea, input");
  if (event.key === "Escape") close();
  if (event.key === "/" && !typing && $("#question")) {
    event.preventDefault();
    $("#question").focus();
  }
  if (event.key === "Enter" && event.target.id === "question" && !event.shiftKey && !event.isComposing) {
    event.preventDefault();
    event.target.form.requestSubmit();
  }
});
addEventListener("popstate", () => {
  if (closing) closing = false;
  else if ($("#beside")) remove();
  else if (location.pathname !== shownPath) location.reload();
});
