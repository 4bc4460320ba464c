/** Runs inside Thunderbird, with its privileges. thunderbird-add-in.ts calls these functions and describes their types. */
import { configureIdentity, until } from './thunderbird-actions.mjs';

const { AddonManager } = ChromeUtils.importESModule('resource://gre/modules/AddonManager.sys.mjs');
const { MailServices } = ChromeUtils.importESModule('resource:///modules/MailServices.sys.mjs');
const { getMarionetteCommandsActorProxy } = ChromeUtils.importESModule(
  'chrome://remote/content/marionette/actors/MarionetteCommandsParent.sys.mjs',
);

const WINDOW_WIDTH = 1040;
const WINDOW_HEIGHT = 480;

const composers = [];

const toolbarButton = (composer) => composer.document.querySelector('[id$="-composeAction-toolbarbutton"]');
const popupBrowser = (composer) => composer.document.querySelector('.webextension-popup-browser');
const localRoot = () => MailServices.accounts.localFoldersServer.rootFolder;

function dialogBrowser(path) {
  return [...Services.wm.getEnumerator('mail:extensionPopup')]
    .map((dialog) => dialog.document.getElementById('requestFrame'))
    .find((browser) => browser?.currentURI?.filePath === path);
}

const questionBrowser = () => dialogBrowser('/confirm.html');

/** Extension pages run in another process. */
function evaluate(browser, script, ...args) {
  return getMarionetteCommandsActorProxy(() => browser.browsingContext).executeScript(script, args, {});
}

export async function installExtension(base64) {
  const path = await IOUtils.createUniqueFile(PathUtils.profileDir, 'extension.xpi');
  await IOUtils.write(path, Uint8Array.fromBase64(base64));
  const installation = await AddonManager.getInstallForFile(await IOUtils.getFile(path));
  const { id } = await installation.install();
  const extension = await until('the extension', () => WebExtensionPolicy.getByID(id)?.extension);
  await until('the background page', () => extension.backgroundState === 'running');
  return extension.warnings;
}

export async function uninstallExtension(id) {
  await (await AddonManager.getAddonByID(id)).uninstall();
}

export function install(base64, smtpPort) {
  MailServices.accounts.defaultAccount.incomingServer.prettyName = 'Work';
  MailServices.outgoingServer.defaultServer.QueryInterface(Ci.nsISmtpServer).port = smtpPort;
  return installExtension(base64);
}

export function addList(name, addresses) {
  const book = MailServices.ab.getDirectory('jsaddrbook://abook.sqlite');
  const template = Cc['@mozilla.org/addressbook/directoryproperty;1'].createInstance(Ci.nsIAbDirectory);
  const list = book.addMailList(Object.assign(template, { isMailList: true, dirName: name }));
  for (const primaryEmail of addresses) {
    const card = Cc['@mozilla.org/addressbook/cardproperty;1'].createInstance(Ci.nsIAbCard);
    list.addCard(book.addCard(Object.assign(card, { primaryEmail })));
  }
}

async function track(open) {
  open();
  const composer = await until('the compose window', () =>
    [...Services.wm.getEnumerator('msgcompose')].find(
      (window) => !composers.includes(window) && window.composeEditorReady && toolbarButton(window),
    ),
  );
  // At the edge of the screen, the popup opens over the window.
  composer.resizeTo(WINDOW_WIDTH, WINDOW_HEIGHT);
  composer.moveTo(composer.screen.availWidth - WINDOW_WIDTH, 0);
  return composers.push(composer) - 1;
}

export async function compose(draft) {
  const fields = Cc['@mozilla.org/messengercompose/composefields;1'].createInstance(Ci.nsIMsgCompFields);
  for (const name of ['to', 'cc', 'bcc', 'subject']) fields[name] = draft[name] ?? '';
  fields.body = draft.text;
  const parameters = Cc['@mozilla.org/messengercompose/composeparams;1'].createInstance(
    Ci.nsIMsgComposeParams,
  );
  parameters.composeFields = fields;
  parameters.identity = await configureIdentity(draft);
  parameters.format = Ci.nsIMsgCompFormat.PlainText;
  const id = await track(() => MailServices.compose.OpenComposeWindowWithParams(null, parameters));
  for (const [name, value] of Object.entries(draft.headers ?? {}))
    composers[id].gMsgCompose.compFields.setHeader(name, value);
  return id;
}

const listMessages = (flag) =>
  MailServices.accounts.allFolders
    .filter((folder) => folder.getFlag(Ci.nsMsgFolderFlags[flag]))
    .flatMap((folder) => [...folder.messages].map((message) => folder.getUriForMsg(message)));

export async function save(id, kind) {
  const composer = composers[id];
  const flag = { Draft: 'Drafts', AutoSave: 'Drafts', Template: 'Templates', Outbox: 'Queue' }[kind];
  const earlier = listMessages(flag);
  let isSaved = false;
  composer.addEventListener('aftersave', () => {
    isSaved = true;
  });
  if (kind === 'Outbox') {
    await send(id, 'SendMessageLater');
  } else {
    await (kind === 'AutoSave' ? composer.AutoSave() : composer[`SaveAs${kind}`]());
    await until('the message to be saved', () => isSaved && !composer.gSaveOperationInProgress);
    await close(id);
  }
  return until('the saved message', () => listMessages(flag).find((uri) => !earlier.includes(uri)));
}

export function store(folderName, text) {
  const root = localRoot().QueryInterface(Ci.nsIMsgLocalMailFolder);
  const folder = root.getChildNamed(folderName) ?? root.createLocalSubfolder(folderName);
  if (folderName === 'Drafts') folder.setFlag(Ci.nsMsgFolderFlags.Drafts);
  return folder.getUriForMsg(folder.QueryInterface(Ci.nsIMsgLocalMailFolder).addMessage(text));
}

export function reopen(uris, type) {
  const messages = [uris].flat();
  const main = Services.wm.getMostRecentWindow('mail:3pane');
  const { folder } = main.messenger.msgHdrFromURI(messages[0]);
  return track(() =>
    main.ComposeMessage(Ci.nsIMsgCompType[type], Ci.nsIMsgCompFormat.Default, folder, messages),
  );
}

export async function reopenFile(text, command) {
  const { MailUtils } = ChromeUtils.importESModule('resource:///modules/MailUtils.sys.mjs');
  const path = await IOUtils.createUniqueFile(PathUtils.profileDir, 'message.eml');
  await IOUtils.writeUTF8(path, text);
  const file = await IOUtils.getFile(path);
  const main = Services.wm.getMostRecentWindow('mail:3pane');
  const tabs = main.document.getElementById('tabmail');
  Services.prefs.setIntPref('mail.openMessageBehavior', 2); // In a tab.
  MailUtils.openEMLFile(main, file, Services.io.newFileURI(file));
  const viewer = await until('the file to be displayed', () => {
    const window = tabs.currentAboutMessage;
    return window?.gMessageURI?.includes(file.leafName) && window.msgLoaded && window;
  });
  return track(() => viewer.commandController.doCommand(command));
}

export function edit(id, { from, ...fields }) {
  composers[id].SetComposeDetails(fields);
  if (from === undefined) return;
  composers[id].MakeFromFieldEditable(true);
  composers[id].document.getElementById('msgIdentity').value = from;
}

export function typeRecipient(id, text) {
  const input = composers[id].document.getElementById('toAddrInput');
  input.focus();
  input.value = text;
}

export function readWindow(id) {
  const composer = composers[id];
  const fields = composer.gMsgCompose.compFields;
  const names = [...fields.headerNames].filter((name) => name.startsWith('x-'));
  return {
    button: toolbarButton(composer).label,
    headers: Object.fromEntries(names.map((name) => [name, fields.getHeader(name)])),
    typedRecipient: composer.document.getElementById('toAddrInput').value,
    isModified: composer.gContentChanged,
  };
}

export async function openPopup(id) {
  const composer = composers[id];
  composer.focus();
  toolbarButton(composer).click();
  await until('the popup', () => popupBrowser(composer)?.closest('panel').state === 'open');
}

export async function closePopup(id) {
  popupBrowser(composers[id]).closest('panel').hidePopup();
  await until('the popup to close', () => !popupBrowser(composers[id]));
}

export function readPopup(id) {
  return evaluate(popupBrowser(composers[id]), 'return document.body?.innerText');
}

export function click(id, elementId) {
  const script = 'document.getElementById(arguments[0]).click()';
  return evaluate(popupBrowser(composers[id]), script, elementId);
}

export function fill(id, elementId, value) {
  const script = 'document.getElementById(arguments[0]).value = arguments[1]';
  return evaluate(popupBrowser(composers[id]), script, elementId, value);
}

/** Resolves once the window has closed or the extension asks. */
export async function send(id, command) {
  const composer = composers[id];
  await composer.checkEncryptionState();
  await until('the key check', () => !composer.gCheckEncryptionStateCompletionIsPending);
  composer.setTimeout(() => composer[command]());
  await until('the message to be sent', () => composer.closed || questionBrowser());
  return composer.closed;
}

export function readQuestion() {
  return evaluate(questionBrowser(), "return document.getElementById('warnings')?.innerText");
}

export function readWarning() {
  const browser = dialogBrowser('/header-lost.html');
  return browser ? evaluate(browser, "return document.getElementById('warnings')?.innerText") : null;
}

export async function closeWarning() {
  const script = "setTimeout(() => document.getElementById('close').click())";
  await evaluate(dialogBrowser('/header-lost.html'), script);
  await until('the warning to close', () => !dialogBrowser('/header-lost.html'));
}

export async function answer(id, choice) {
  const composer = composers[id];
  const browser = questionBrowser();
  const script = 'setTimeout((button) => button.click(), 0, document.getElementById(arguments[0]))';
  if (choice === 'close') browser.ownerDocument.defaultView.close();
  else await evaluate(browser, script, choice);
  await until('the question to close', () => !questionBrowser());
  await until('the answer to take effect', () =>
    choice === 'send' ? composer.closed : !composer.gWindowLocked,
  );
}

export async function sendOutbox() {
  await until('the Outbox', () =>
    localRoot().getFolderWithFlags(Ci.nsMsgFolderFlags.Queue)?.getTotalMessages(false),
  );
  Services.wm.getMostRecentWindow('mail:3pane').SendUnsentMessages();
}

export async function close(id) {
  if (!composers[id].closed) composers[id].close();
  await until('the window to close', () => composers[id].closed);
}

export async function closeAll() {
  for (const id of composers.keys()) await close(id);
}

/** A popup is a window of its own, so it is drawn over the compose window at its position. */
export async function capture(id) {
  const window = questionBrowser()?.ownerDocument.defaultView ?? composers[id];
  const canvas = new window.OffscreenCanvas(window.innerWidth, window.innerHeight);
  const context = canvas.getContext('2d');
  const snapshot = ({ browsingContext }) =>
    browsingContext.currentWindowGlobal.drawSnapshot(null, 1, 'white');
  context.drawImage(await snapshot(window), 0, 0);
  const popup = popupBrowser(window);
  if (popup) {
    const { left, top, width, height } = popup.getBoundingClientRect();
    context.drawImage(await snapshot(popup), Math.round(left), Math.round(top));
    context.strokeStyle = 'grey';
    context.strokeRect(Math.round(left) - 0.5, Math.round(top) - 0.5, width + 1, height + 1);
  }
  return new Uint8Array(await (await canvas.convertToBlob()).arrayBuffer()).toBase64();
}

export function setPreference(name, value) {
  Services.prefs.setIntPref(name, value);
}
