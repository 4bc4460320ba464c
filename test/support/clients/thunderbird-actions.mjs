/** Runs inside Thunderbird, with its privileges. thunderbird.ts calls these functions and describes their types. */
const { MailServices } = ChromeUtils.importESModule('resource:///modules/MailServices.sys.mjs');
const { setTimeout } = ChromeUtils.importESModule('resource://gre/modules/Timer.sys.mjs');

const POLL_MS = 50;
const TIMEOUT_MS = 90_000;
const ATTACHMENT_TIMEOUT_MS = 30_000;

/** The message documents whose OpenPGP processing has ended. It runs for every message, and includes offered keys. */
const processedDocuments = new WeakSet();

const mainWindow = () => Services.wm.getMostRecentWindow('mail:3pane');
const tabs = () => mainWindow().document.getElementById('tabmail');
const openpgpModule = (name) =>
  ChromeUtils.importESModule(`chrome://openpgp/content/modules/${name}.sys.mjs`);
const certificateStore = () => Cc['@mozilla.org/security/x509certdb;1'].getService(Ci.nsIX509CertDB);

/** Resolves with the first truthy result. Thunderbird reports errors in dialogs, so any dialog is a failure. */
export async function until(description, condition, timeoutMs = TIMEOUT_MS) {
  const deadline = Date.now() + timeoutMs;
  for (;;) {
    const result = condition();
    if (result) return result;
    for (const dialog of Services.wm.getEnumerator(null)) {
      const text = dialog.document.getElementById('infoBody')?.textContent;
      if (!text) continue;
      dialog.close();
      throw new Error(`Thunderbird says: ${text}`);
    }
    if (Date.now() > deadline) throw new Error(`Timed out waiting for ${description}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

export async function prepare() {
  await until('the main window', () => mainWindow()?.gMailInit?.delayedStartupFinished);
  mainWindow().resizeTo(1000, 720);
  mainWindow().addEventListener(
    'openpgpprocessed',
    ({ target }) => processedDocuments.add(target.defaultView.getMessagePaneBrowser().contentDocument),
    true,
  );
  await openpgpModule('core').EnigmailCore.init();
  return Services.appinfo.version;
}

export function trustRoot(base64) {
  certificateStore().addCertFromBase64(base64, ',C,');
}

export function importCertificate(base64) {
  certificateStore().addCertFromBase64(base64, ',,');
}

export function importPkcs12(path, password) {
  const file = Cc['@mozilla.org/file/local;1'].createInstance(Ci.nsIFile);
  file.initWithPath(path);
  const result = certificateStore().importPKCS12File(file, password);
  if (result !== Ci.nsIX509CertDB.Success) throw new Error(`PKCS #12 import failed with code ${result}`);
}

export async function importOpenpgpKey(armour) {
  const { RNP } = openpgpModule('RNP');
  const isSecret = armour.includes('PRIVATE KEY BLOCK');
  const result = isSecret
    ? await RNP.importSecKeyBlockImpl(mainWindow(), () => '', false, armour)
    : await RNP.importPubkeyBlockAutoAcceptImpl(mainWindow(), armour, 'verified');
  if (result.exitCode !== 0) throw new Error(`OpenPGP import failed: ${result.errorMsg}`);
  const { EnigmailKeyRing } = openpgpModule('keyRing');
  EnigmailKeyRing.clearCache();
  if (!isSecret) return;
  for (const id of result.importedKeys)
    await openpgpModule('sqliteDb').PgpSqliteDb2.acceptAsPersonalKey(EnigmailKeyRing.getKeyById(id).fpr);
}

export async function acceptOfferedKey() {
  const view = tabs().currentAboutMessage;
  if (view.document.getElementById('openpgpKeyBox').hidden) throw new Error('The message offers no key');
  const { EnigmailKeyRing } = openpgpModule('keyRing');
  for (const key of view.Enigmail.msg.attachedKeys) {
    const error = {};
    // What the Import button does after its dialog.
    const code = await EnigmailKeyRing.importKeyAsync(
      view,
      false,
      key,
      true,
      '',
      error,
      null,
      false,
      [],
      'verified',
    );
    if (code !== 0) throw new Error(`OpenPGP import failed: ${error.value}`);
  }
}

/** Thunderbird loads a message a second time when it changes between S/MIME and OpenPGP. */
function isDisplayed(view, uri) {
  if (view?.gMessageURI !== uri || !view.msgLoaded) return false;
  const { contentDocument, webProgress } = view.getMessagePaneBrowser();
  return (
    !webProgress.isLoadingDocument &&
    contentDocument.body !== null &&
    processedDocuments.has(contentDocument) &&
    view.Enigmail.msg.messageDecryptDone &&
    view.gReceivedSignatureCount >= view.gExpectedSignatureCount
  );
}

/** Thunderbird never finishes fetching an attached message inside PGP/MIME. */
async function readAttachment(attachment) {
  let isSettled = false;
  const content = attachment.fetchAttachment();
  Promise.allSettled([content]).then(() => {
    isSettled = true;
  });
  const description = `Thunderbird to read the attachment "${attachment.name}" (${attachment.contentType})`;
  await until(description, () => isSettled, ATTACHMENT_TIMEOUT_MS);
  const bytes = new Uint8Array(await content);
  return { name: attachment.name, base64: bytes.toBase64() };
}

export async function show(base64) {
  const root = MailServices.accounts.localFoldersServer.rootFolder.QueryInterface(Ci.nsIMsgLocalMailFolder);
  const folder = root.getChildNamed('Received') ?? root.createLocalSubfolder('Received');
  const header = folder.QueryInterface(Ci.nsIMsgLocalMailFolder).addMessage(atob(base64));
  const messageURI = folder.getUriForMsg(header);
  tabs().closeOtherTabs(0);
  tabs().openTab('mailMessageTab', { messageURI });
  await until('the message to be displayed; Thunderbird may lack the key to decrypt it', () =>
    isDisplayed(tabs().currentAboutMessage, messageURI),
  );

  const view = tabs().currentAboutMessage;
  const attachments = await Promise.all(view.currentAttachments.map(readAttachment));
  const element = (id) => view.document.getElementById(id);
  const iconState = (id) => (element(id).hidden ? null : /-(\w+)\.svg$/.exec(element(id).src)[1]);
  const { body, images, links } = view.getMessagePaneBrowser().contentDocument;
  return {
    technology: element('cryptoBox').hidden ? null : element('cryptoBox').getAttribute('tech'),
    signature: iconState('signedHdrIcon'),
    encryption: iconState('encryptedHdrIcon'),
    offersKey: !element('openpgpKeyBox').hidden,
    from: view.currentHeaderData.from?.headerValue ?? '',
    subject: element('expandedsubjectBox').value.textContent,
    // biome-ignore lint/performance/useDomNodeTextContent: Only the rendered text counts.
    text: body.innerText.trim(),
    links: Array.from(links, (link) => link.href),
    imageWidths: Array.from(images, (image) => image.naturalWidth),
    attachments,
  };
}

export async function configureIdentity({ from, sign, encrypt, technology }) {
  const identity = MailServices.accounts.getIdentity('id1');
  identity.email = from;
  const certificates = technology === 'S/MIME' ? await certificateStore().getCerts() : [];
  const certificate = certificates.find(
    ({ emailAddress, certType }) => emailAddress === from && certType & Ci.nsIX509Cert.USER_CERT,
  );
  for (const use of ['signing', 'encryption']) {
    identity.setUnicharAttribute(`${use}_cert_name`, certificate?.displayName ?? '');
    identity.setCharAttribute(`${use}_cert_dbkey`, certificate?.dbKey ?? '');
  }
  const { EnigmailKeyRing } = openpgpModule('keyRing');
  const key = technology === 'OpenPGP' ? await EnigmailKeyRing.getSecretKeyByEmail(from) : null;
  identity.setUnicharAttribute('openpgp_key_id', key?.keyId ?? '');
  if (technology && !certificate && !key) throw new Error(`No ${technology} key for ${from}`);
  identity.signMail = sign ?? false;
  identity.encryptionPolicy = encrypt ? 2 : 0;
  return identity;
}

async function openComposer(draft, isReply) {
  const fields = Cc['@mozilla.org/messengercompose/composefields;1'].createInstance(Ci.nsIMsgCompFields);
  const parameters = Cc['@mozilla.org/messengercompose/composeparams;1'].createInstance(
    Ci.nsIMsgComposeParams,
  );
  parameters.composeFields = fields;
  parameters.identity = await configureIdentity(draft);
  parameters.format = draft.html === undefined ? Ci.nsIMsgCompFormat.PlainText : Ci.nsIMsgCompFormat.HTML;
  if (isReply) {
    parameters.type = Ci.nsIMsgCompType.ReplyToSender;
    parameters.originalMsgURI = tabs().currentAboutMessage.gMessageURI;
  } else {
    fields.to = draft.to;
    fields.subject = draft.subject;
  }
  for (const { name, path } of draft.files) {
    const attachment = Cc['@mozilla.org/messengercompose/attachment;1'].createInstance(Ci.nsIMsgAttachment);
    attachment.name = name;
    attachment.url = PathUtils.toFileURI(path);
    fields.addAttachment(attachment);
  }
  const earlier = Services.wm.getMostRecentWindow('msgcompose');
  MailServices.compose.OpenComposeWindowWithParams(null, parameters);
  return until('the compose window', () => {
    const composer = Services.wm.getMostRecentWindow('msgcompose');
    return composer !== earlier && composer?.composeEditorReady && composer.gLoadingComplete && composer;
  });
}

export async function send(draft, isReply) {
  const server = MailServices.outgoingServer.defaultServer.QueryInterface(Ci.nsISmtpServer);
  server.closeCachedConnections();
  server.port = draft.port;
  const composer = await openComposer(draft, isReply);
  try {
    const editor = composer.GetCurrentEditor();
    editor.beginningOfDocument();
    if (draft.html === undefined) editor.insertText(`${draft.text}\n`);
    else editor.QueryInterface(Ci.nsIHTMLEditor).insertHTML(draft.html);
    await composer.checkEncryptionState();
    await until('the key check', () => !composer.gCheckEncryptionStateCompletionIsPending);
    // Thunderbird signs what it encrypts, unless the user turns that off.
    if (composer.gSendSigned && !draft.sign) composer.onEncryptionChoice('sig');
    composer.setTimeout(() => composer.SendMessage());
    await until('the message to be sent', () => composer.closed);
  } finally {
    if (!composer.closed) composer.close();
  }
}
