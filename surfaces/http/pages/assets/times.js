"use strict";
// Times: the reader's own, with UTC beside. It asks nobody for anything.

function tellTimes(within) {
  for (const time of within.querySelectorAll("time:not([data-told])")) {
    const moment = new Date(time.dateTime);
    time.dataset.told = "";
    if (!moment.getTimezoneOffset() || isNaN(moment)) continue;
    const exact = /\d\d:\d\d:\d\d/.test(time.textContent);
    const clock = moment.toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: exact ? "2-digit" : undefined, hourCycle: "h23" });
    const dated = time.textContent.includes(",") && moment.getDate() !== moment.getUTCDate();
    const own = dated ? `${moment.toLocaleDateString([], { day: "numeric", month: "short" })}, ${clock}` : clock;
    const utc = document.createElement("small");
    utc.textContent = time.textContent;
    time.title = moment.toLocaleString();
    time.replaceChildren(time.closest("ol, .earlier") ? `${own} ` : `${own} your time, `, utc);
  }
}

// An error page holds the text of the form that failed. It waits in this tab until that form is shown again.
function carryTypedText() {
  for (const box of document.querySelectorAll("textarea")) {
    const key = `${box.dataset.for ?? box.form?.getAttribute("action")} ${box.name || box.id}`;
    if (box.dataset.for) sessionStorage[key] = box.value;
    else if (key in sessionStorage) {
      box.value = sessionStorage[key];
      delete sessionStorage[key];
    }
  }
}

document.addEventListener("DOMContentLoaded", () => tellTimes(document));
document.addEventListener("DOMContentLoaded", carryTypedText);
document.addEventListener("click", event => {
  if (!event.target.closest("a[href*='fresh=true']")) return;
  for (const box of document.querySelectorAll("form textarea")) sessionStorage[`${box.form.getAttribute("action")} ${box.name}`] = box.value;
});
