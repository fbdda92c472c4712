// An attached screenshot goes with the next question.
let attachedPicture = null;
// Models scale larger pictures down anyway, and a request may have 1 MB by default.
const MAX_PICTURE_EDGE = 2000, MAX_PICTURE_CHARACTERS = 900000;

function removePicture() {
  attachedPicture = null;
  $(".composer .picture")?.remove();
}

function attachPicture(file) {
  removePicture();
  attachedPicture = file;
  addRemoveButton(`${file.name} (pictures are not redacted)`, removePicture).classList.add("picture");
}

async function takePictures() {
  const file = attachedPicture;
  if (!file) return undefined;
  removePicture();
  sentFiles.push(file);
  const bitmap = await createImageBitmap(file).catch(() => null);
  if (!bitmap) return [""];  // the answer then names the formats that can be read
  const scale = Math.min(1, MAX_PICTURE_EDGE / Math.max(bitmap.width, bitmap.height));
  const canvas = document.createElement("canvas");
  canvas.width = Math.ceil(bitmap.width * scale);
  canvas.height = Math.ceil(bitmap.height * scale);
  canvas.getContext("2d").drawImage(bitmap, 0, 0, canvas.width, canvas.height);
  let url = canvas.toDataURL("image/png");
  for (const quality of [0.9, 0.7, 0.4]) {
    if (url.length > MAX_PICTURE_CHARACTERS) url = canvas.toDataURL("image/jpeg", quality);
  }
  return [url.split(",")[1]];
}
