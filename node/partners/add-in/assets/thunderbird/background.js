/**
 * Keeps a session for each compose window, shows its state on the toolbar button, and checks a message before it is sent.
 * The page is persistent: a suspended one would stop polling, and forget which locks it has shown.
 */
const POLL_MS = 1000;
/** The shortest time between two previews that the user did not ask for, which keeps within the gateway's rate limit. */
const PREVIEW_INTERVAL_MS = 3000;
const RETRY_MS = 30_000;
/** Polling a very large draft takes no more than one part in this many of the time. */
const POLL_COST_FACTOR = 20;
const RETRY_PHASES = ['unreachable', 'rate-limited', 'header-failed'];
const DIALOG = { type: 'popup', width: 460, height: 260 };
const VIEW_METHODS = ['peek', 'refresh', 'setEncrypt'];
const OTHER_METHODS = ['confirm', 'correct', 'requestCode', 'submitCode', 'signOut'];

/** By tab ID. `refreshAt` is the time from which a refresh is due, if one is. */
const composers = new Map();
/** By tab ID, the last check of each message that is being sent. Its window may close before Thunderbird reports the result. */
const lastChecks = new Map();

/** @param {View} view */
function buttonState({ hasButton, encrypt, phase, recipients, questions }) {
  if (!hasButton) return { icon: 'unavailable', text: phase === 'checking' ? 'title' : 'button.unavailable' };
  if (recipients.some(({ result }) => result === 'bounce')) return { icon: 'bounce', text: 'button.bounce' };
  if (questions?.length > 0) return { icon: 'question', text: 'button.question' };
  const external = recipients.filter(({ result }) => result !== 'internal');
  const values = { count: external.filter(({ isLocked }) => isLocked).length, total: external.length };
  const isAllLocked = values.count === values.total;
  if (encrypt && isAllLocked) return { icon: 'locked', text: 'button.on' };
  if (values.total === 0) return { icon: 'automatic', text: 'button.off' };
  // A count would say that these recipients get the message unencrypted.
  const isOpen = external.every(({ isLocked, result }) => isLocked || result === 'undecided');
  if (isOpen && !isAllLocked) return { icon: 'automatic', text: 'button.undecided' };
  return { icon: isAllLocked ? 'locked' : 'automatic', text: 'button.locked', values };
}

/** Shows the view on the button, unless a later one has been requested. */
async function show(composer, pendingView) {
  composer.latestView = pendingView;
  const [view, translate] = await Promise.all([pendingView, translation]);
  if (RETRY_PHASES.includes(view.phase)) composer.refreshAt ??= Date.now() + RETRY_MS;
  if (composer.latestView !== pendingView) return view;
  const { icon, text, values } = buttonState(view);
  const { tabId } = composer;
  await Promise.all([
    messenger.composeAction.setIcon({ tabId, path: `icons/${icon}.svg` }),
    messenger.composeAction.setTitle({ tabId, title: translate(text, values) }),
  ]);
  return view;
}

function scheduleRefresh(composer) {
  composer.refreshAt = composer.refreshedAt + PREVIEW_INTERVAL_MS;
}

/** Thunderbird has no event for changed recipients. The gateway is asked once a change has lasted for one poll. */
async function checkForChanges(composer) {
  const { subject, ...envelope } = await composer.adapter.readDraft();
  const isSameEnvelope = JSON.stringify(envelope) === composer.envelope;
  if (!isSameEnvelope || subject !== composer.subject) {
    Object.assign(composer, { envelope: JSON.stringify(envelope), subject });
    scheduleRefresh(composer);
    if (!isSameEnvelope) await show(composer, composer.session.peek());
  } else if (composer.refreshAt !== null && composer.refreshAt <= Date.now() && !composer.isSending) {
    Object.assign(composer, { refreshAt: null, refreshedAt: Date.now() });
    show(composer, composer.session.refresh()).catch(console.error);
  }
}

async function poll(composer) {
  if (!composers.has(composer.tabId)) return;
  const start = performance.now();
  if (!composer.isSending) await checkForChanges(composer).catch(console.error);
  const cost = performance.now() - start;
  // The first poll also waits for the window to load.
  const delay = composer.pollCost === null ? 0 : Math.min(cost, composer.pollCost) * POLL_COST_FACTOR;
  composer.pollCost = cost;
  setTimeout(poll, Math.max(POLL_MS, delay), composer);
}

function getComposer(tabId) {
  if (!composers.has(tabId)) {
    const adapter = SealgateCompose.createAdapter(tabId);
    const session = SealgateAddIn.createSession(adapter);
    const composer = { tabId, adapter, session, refreshAt: null, refreshedAt: 0, pollCost: null };
    composers.set(tabId, composer);
    poll(composer);
  }
  return composers.get(tabId);
}

/** Resolves with true only if the user chooses to send. Closing either window means no. */
async function confirmSending(composer, warnings) {
  const answer = Promise.withResolvers();
  composer.question = { warnings, answer: answer.resolve };
  const dialog = await messenger.windows.create({ ...DIALOG, url: `confirm.html?tab=${composer.tabId}` });
  const onRemoved = (windowId) => windowId === dialog.id && answer.resolve(false);
  messenger.windows.onRemoved.addListener(onRemoved);
  messenger.windows.get(dialog.id).catch(() => answer.resolve(false));
  const isConfirmed = await answer.promise;
  messenger.windows.onRemoved.removeListener(onRemoved);
  await messenger.windows.remove(dialog.id).catch(() => {}); // The user may have closed it.
  return isConfirmed;
}

async function checkHeader({ tabId, adapter }) {
  const header = await adapter.repairHeader();
  lastChecks.set(tabId, { adapter, header, repairs: adapter.countRepairs() });
}

/**
 * Another extension's listener may run after ours and replace the custom headers. Thunderbird calls listeners in the order
 * in which they were added, including one that is added meanwhile, so this one comes last.
 */
function repairHeaderLast(composer) {
  composer.lastListener ??= async (tab) => {
    if (tab.id !== composer.tabId) return {};
    try {
      await checkHeader(composer);
      return {};
    } catch (error) {
      console.error(error);
      return { cancel: true };
    }
  };
  messenger.compose.onBeforeSend.removeListener(composer.lastListener);
  messenger.compose.onBeforeSend.addListener(composer.lastListener);
}

messenger.compose.onBeforeSend.addListener(async (tab) => {
  const composer = getComposer(tab.id);
  composer.isSending = true;
  try {
    repairHeaderLast(composer);
    await composer.adapter.restored;
    composer.adapter.forgetLists();
    const warnings = await composer.session.checkSend();
    await checkHeader(composer);
    if (warnings.length === 0) return { cancel: false };
    show(composer, composer.session.peek()).catch(console.error);
    if (!(await confirmSending(composer, warnings))) return { cancel: true };
    const codes = warnings.flatMap(({ question }) => question?.code ?? []);
    // Without the codes, the gateway asks again.
    if (codes.length > 0) await composer.session.confirm(codes).catch(console.error);
    return { cancel: false };
  } catch (error) {
    // An exception would leave the window locked.
    console.error(error);
    return { cancel: true };
  } finally {
    composer.isSending = false;
    composer.question = null;
    // Sending can still fail or be cancelled, and the button must then show what the check found.
    composer.envelope = null;
    composer.refreshedAt = Date.now();
  }
});

/** Tells the user if another extension removed the header even later. Older versions of Thunderbird give no details. */
messenger.compose.onAfterSend.addListener((tab, { details }) => {
  const check = lastChecks.get(tab.id);
  lastChecks.delete(tab.id);
  if (!details || !check) return;
  // The details describe the window, in which a poll may have restored the header too late for the message.
  if (SealgateCompose.hasHeader(details, check.header) && check.adapter.countRepairs() === check.repairs)
    return;
  const url = `header-lost.html?${new URLSearchParams({ subject: details.subject })}`;
  messenger.windows.create({ ...DIALOG, url });
});

/** A draft that was saved before its header was restored must be saved again, so its window must not close silently. */
messenger.compose.onAfterSave.addListener(async (tab, { details }) => {
  const header = await composers.get(tab.id)?.adapter.repairHeader();
  if (!details || !header || SealgateCompose.hasHeader(details, header)) return;
  await messenger.compose.setComposeDetails(tab.id, { isModified: true });
});

/** Calls from the popup and from the question before sending. */
messenger.runtime.onMessage.addListener(async ({ tabId, method, argument }) => {
  const composer = getComposer(tabId);
  if (method === 'warnings') return composer.question?.warnings ?? [];
  if (method === 'answer') return composer.question?.answer(argument === true);
  if (OTHER_METHODS.includes(method)) return composer.session[method](argument);
  if (!VIEW_METHODS.includes(method)) throw new Error(`Unknown method: ${method}`);
  if (method === 'refresh') composer.adapter.forgetLists();
  return show(composer, composer.session[method](argument));
});

messenger.storage.onChanged.addListener((changes) => {
  if (!Object.keys(changes).some((key) => key.startsWith('token:'))) return;
  for (const composer of composers.values()) scheduleRefresh(composer);
});

messenger.tabs.onCreated.addListener((tab) => {
  if (tab.type === 'messageCompose') getComposer(tab.id);
});

messenger.tabs.onRemoved.addListener((tabId) => {
  const composer = composers.get(tabId);
  composer?.question?.answer(false);
  if (composer?.lastListener) messenger.compose.onBeforeSend.removeListener(composer.lastListener);
  composers.delete(tabId);
});

messenger.tabs.query({ type: 'messageCompose' }).then((tabs) => {
  for (const tab of tabs) getComposer(tab.id);
});
