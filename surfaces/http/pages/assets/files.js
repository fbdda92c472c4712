// Files that are chosen, dropped or pasted go with the next question. Nothing is sent before it is asked.
const fileLimits = document.currentScript.dataset;
const composer = document.querySelector(".composer");
const fileProblem = buildElement("p", { className: "alert", role: "alert", hidden: true });
const buttonsByFile = new Map();
let sentFiles = [];

function addAttachButton() {
  const picker = buildElement("input", { type: "file", multiple: true, hidden: true });
  const button = buildElement("button", { type: "button", className: "attach", textContent: "+" });
  button.title = button.ariaLabel = "Attach files";
  button.addEventListener("click", () => picker.click());
  picker.addEventListener("change", () => {
    attachFiles([...picker.files]);
    picker.value = "";
  });
  composer.querySelector(".box").append(button);
  composer.append(picker, fileProblem);
}

function addRemoveButton(label, removeAttachment) {
  const button = buildElement("button", { type: "button", className: "attached", textContent: `Remove ${label}` });
  button.addEventListener("click", () => {
    removeAttachment();
    composer.elements.question.focus();
  });
  composer.append(button);
  return button;
}

function showFileProblems(problems) {
  fileProblem.textContent = problems.join(" ");
  fileProblem.hidden = !problems.length;
}

function findFileProblem(file) {
  if (file.size > fileLimits.maxBytes) return fileLimits.tooLarge;
  if (!file.size) return "it is empty";
  return buttonsByFile.size >= fileLimits.maxFiles ? `a question takes ${fileLimits.maxFiles} files` : "";
}

function attachFiles(files) {
  const problems = [];
  for (const file of files) {
    const problem = findFileProblem(file);
    if (problem) problems.push(`${file.name} is not attached: ${problem}.`);
    else if (file.type.startsWith("image/")) attachPicture(file);
    else attachFile(file);
  }
  showFileProblems(problems);
  composer.elements.question.focus();
}

function attachFile(file) {
  buttonsByFile.set(file, addRemoveButton(file.name, () => removeFile(file)));
}

function removeFile(file) {
  buttonsByFile.get(file).remove();
  buttonsByFile.delete(file);
}

// The service keeps the files of a question that it has stored, but never a picture.
function restoreAttachments(isStored) {
  const files = sentFiles.splice(0).filter(file => !isStored || file.type.startsWith("image/"));
  if (files.length) attachFiles(files);
}

function attachTransferredFiles(event) {
  const transfer = event.clipboardData ?? event.dataTransfer;
  // A spreadsheet copies its cells as text and as a picture. Text can be redacted, so it wins.
  const hasPicture = [...transfer.files].some(file => file.type.startsWith("image/"));
  if (!transfer.files.length || (hasPicture && transfer.types.includes("text/plain"))) return;
  event.preventDefault();
  attachFiles([...transfer.files]);
}

function describeFailedUpload({ status, response }) {
  if (response?.error) return [response.error, response.hint].filter(Boolean).join("; ");
  if (status === 413) return "a proxy refused its size; ask an operator to raise the ingress's body limit";
  return "the upload failed; ask again";
}

// Unlike fetch, XMLHttpRequest reports an upload's progress.
async function uploadFile(file, name, conversation, status, signal) {
  signal.throwIfAborted();
  const request = new XMLHttpRequest();
  request.open("POST", `/api/v1/files?${new URLSearchParams({ conversation, name })}`);
  request.responseType = "json";
  request.upload.addEventListener("progress", ({ loaded, total }) => {
    status.textContent = `Sending ${file.name}: ${Math.floor(100 * loaded / total)}%`;
  });
  request.upload.addEventListener("load", () => status.textContent = `Reading and redacting ${file.name}…`);
  signal.addEventListener("abort", () => request.abort());
  request.send(file);
  await new Promise(resolve => request.addEventListener("loadend", resolve));
  signal.throwIfAborted();
  if (request.response?.key) return request.response;
  if (request.status === 401) throw new DOMException("", "SignedOutError");
  throw new DOMException(`${file.name} is not attached: ${describeFailedUpload(request)}`, "UploadError");
}

// Returns the fields of the question's body. Files of one name become `1/NAME` and `2/NAME`.
async function sendAttachments(conversation, status, signal) {
  showFileProblems([]);
  sentFiles = [...buttonsByFile.keys()];
  sentFiles.forEach(removeFile);
  const files = [];
  for (const file of sentFiles) {
    const namesakes = sentFiles.filter(other => other.name === file.name);
    const name = namesakes.length > 1 ? `${namesakes.indexOf(file) + 1}/${file.name}` : file.name;
    files.push(await uploadFile(file, name, conversation, status, signal));
  }
  return { pictures: await takePictures(), files: files.length ? files : undefined };
}

addAttachButton();
document.addEventListener("paste", attachTransferredFiles);
document.addEventListener("drop", attachTransferredFiles);
document.addEventListener("dragover", event => {
  if (event.dataTransfer.types.includes("Files")) event.preventDefault();
});
