// Sends requests and ratings without leaving the conversation.

document.addEventListener("submit", async event => {
  const form = event.target, part = form.parentElement, feedback = form.closest(".feedback");
  if (!form.matches("[data-follow] .offers") && !feedback) return;
  event.preventDefault();
  const body = new URLSearchParams(new FormData(form, event.submitter));
  const { status, page } = await loadPage(form.getAttribute("action"), { method: "POST", body }).catch(() => ({}));
  $(".alert", part)?.remove();
  if (status === 200 && feedback) return feedback.replaceChildren("Thank you. Your rating is stored.");
  if (status === 200) {
    await updatePage();
    return $(".changes a", part)?.focus();
  }
  if (status === 401) return showLoadStatus(status);
  form.after((page && $(".alert", page)) || buildElement("p", { className: "alert", textContent: "The service cannot be reached." }));
});

document.addEventListener("click", async event => {
  const link = event.target.closest("a.rate");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const form = await loadLinkedPart(link, "main form");
  if (!form) return;
  $(".feedback")?.remove();
  const box = buildElement("div", { className: "feedback" });
  box.setAttribute("aria-live", "polite");
  $("textarea", form).autofocus = false;
  box.append(form, form.nextElementSibling);
  link.closest(".tools").after(box);
  $("textarea", box).focus();
});
