"""Compares a page that has followed its subject with a fresh load of it."""

_COMPARISON = """(async () => {
  const shown = document.querySelector("[data-follow], main");
  const page = new DOMParser().parseFromString(await (await fetch(location.pathname)).text(), "text/html");
  const fresh = document.importNode(page.getElementById(document.querySelector("#turns") ? "turns" : shown.id), true);
  const describe = part => [...part.querySelectorAll("*")].map(each => [each.tagName, each.id, each.getAttribute("class")]).join() + part.textContent;
  tellTimes(fresh);
  return describe(document.getElementById(fresh.id)) === describe(fresh);
})()"""


def assert_equal_to_fresh_load(tab):
    """Wait until the followed part has the elements and the text of a fresh load."""
    tab.until(_COMPARISON)


def wait_for_text(tab, text):
    tab.until(f"document.body?.innerText.includes({text!r})")
