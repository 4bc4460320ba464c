/**
 * Progressive enhancement for the compose forms of the portal and webmail: adding files one at a time, checking limits
 * before the upload, a progress bar, retrying after a lost connection, and local times.
 *
 * The text is kept in this window's session storage, per message, for as long as the session in which it was typed.
 * Webmail also saves a draft on the server. The form works without this script.
 */
import { setUpAttachments } from './attachments.js';

const STORAGE_PREFIX = 'sealgate-reply-';
/** The window in which an author signs in again (compose-form.ts). */
const SIGN_IN_WINDOW = 'sealgate-sign-in';
/** The link from an email or a PDF that led here. It offers every way to sign in, and only the browser still knows it. */
const ENTRY_KEY = `${STORAGE_PREFIX}entry`;

/** How long a form ignores further taps. Its page may stay, as after a download or a lost connection. */
const SUBMIT_MS = 10_000;

const language = document.querySelector('.language select');
if (language) {
  language.form.querySelector('button').hidden = true;
  language.addEventListener('change', () => language.form.submit());
}
showLocalTimes();
returnToAuthor();
rememberEntry();
const form = document.getElementById('reply');
if (form) assist(form);
else if (document.querySelector('[data-draft=ended]'))
  forget(/\/letter\/([^/]+)/.exec(location.pathname)?.[1] ?? null);

for (const end of document.querySelectorAll('form[action$="/sign-out"]')) {
  end.addEventListener('submit', () => forget(null));
}

for (const button of document.querySelectorAll('.secret button')) offerToShow(button);

// A second tap would discard the response to the first, which has used up the code and carries the session's cookie.
const submittedAt = new Map();
addEventListener('pageshow', () => submittedAt.clear());
addEventListener('submit', (event) => {
  const { target, submitter, timeStamp } = event;
  if (event.defaultPrevented || target.getAttribute('method') !== 'post') return;
  const control = submitter ?? target;
  if (timeStamp < submittedAt.get(control) + SUBMIT_MS) event.preventDefault();
  else submittedAt.set(control, timeStamp);
});

function offerToShow(button) {
  const input = button.previousElementSibling;
  const show = (isShown) => {
    input.type = isShown ? 'text' : 'password';
    button.textContent = isShown ? button.dataset.hide : button.dataset.show;
  };
  button.hidden = false;
  button.addEventListener('mousedown', (event) => event.preventDefault()); // Keeps a phone's keyboard open.
  button.addEventListener('click', () => show(input.type === 'password'));
  // A browser would remember the value of a text field as a suggestion.
  input.form.addEventListener('submit', () => show(false));
}

function showLocalTimes() {
  const parts = { day: 'numeric', month: 'long', year: 'numeric', hour: '2-digit', minute: '2-digit' };
  const { lang } = document.documentElement;
  const locale = lang === 'en' ? 'en-GB' : lang; // The same locale as on the server.
  const format = new Intl.DateTimeFormat(locale, { ...parts, timeZoneName: 'short' });
  for (const time of document.querySelectorAll('time:not([data-day])')) {
    time.textContent = format.format(new Date(time.dateTime));
  }
}

/** Removes the saved text of one message, or of all messages if `letter` is null. */
function forget(letter) {
  for (const key of Object.keys(sessionStorage)) {
    if (key.startsWith(STORAGE_PREFIX) && (letter === null || key === STORAGE_PREFIX + letter))
      sessionStorage.removeItem(key);
  }
}

/** Text from an earlier session is ignored, since it may be another user's. */
function readStoredDraft({ letter, session }) {
  const [typedIn, ...text] = (sessionStorage.getItem(STORAGE_PREFIX + letter) ?? '').split('\n');
  return typedIn === session ? text.join('\n') : '';
}

/** Closes the sign-in window once it has done its job, which brings a phone back to the unsent message. */
function returnToAuthor() {
  const isSignedIn = document.querySelector('nav.ways form[action$="sign-out"]') !== null;
  if (window.name !== SIGN_IN_WINDOW || !isSignedIn || !window.opener) return;
  window.opener.postMessage(SIGN_IN_WINDOW, location.origin);
  window.close();
}

function rememberEntry() {
  const path = location.pathname.replace(/\/forgot(?=\/[\w-]+$)/, '/answer');
  try {
    if (/\/(?:answer|m|pdf\/\w+)\/[\w.-]+$/.test(path)) sessionStorage.setItem(ENTRY_KEY, path);
  } catch {
    // Storage is switched off. Signing in must work regardless.
  }
}

function assist(form) {
  const { sending, failed, again, resumed, large, many, long, reducing, reducible } = form.dataset;
  const { session, bytesMax, filesMax, messageMax } = form.dataset;
  const message = form.elements.namedItem('message');
  const button = form.querySelector('button[type=submit]');
  const progress = document.getElementById('progress');
  const state = document.getElementById('state');
  const signIn = document.getElementById('sign-in');
  const signInUrl = signIn && (sessionStorage.getItem(ENTRY_KEY) ?? signIn.getAttribute('href'));
  if (signInUrl) signIn.href = signInUrl;
  const ended = signInUrl ? signIn.dataset.reason : form.dataset.ended;
  const drafts = setUpDraftSaving(form, showEnded);
  const attachments = setUpAttachments(form, () => {
    if (attachments.isReducing()) say(reducing);
    else if (!button.disabled) say(problem(), 'alert');
  });

  function say(text, kind = '') {
    state.textContent = text;
    state.className = text === '' ? '' : kind;
    if (signInUrl) signIn.hidden = text !== ended;
  }

  function showEnded() {
    say(ended, 'alert');
  }

  addEventListener('message', ({ origin, data }) => {
    if (origin === location.origin && data === SIGN_IN_WINDOW) say(resumed, 'success');
  });

  for (const hint of document.querySelectorAll('.script-only')) hint.hidden = false;
  if (message.value === '') message.value = readStoredDraft(form.dataset);
  message.addEventListener('input', () => {
    sessionStorage.setItem(STORAGE_PREFIX + form.dataset.letter, `${session}\n${message.value}`);
  });

  // Enter in the subject field would send an unfinished message.
  form.elements.namedItem('subject')?.addEventListener('keydown', (event) => {
    if (event.key === 'Enter') event.preventDefault();
  });

  function problem() {
    const chosen = attachments.files();
    const bytes = chosen.reduce((sum, { file }) => sum + file.size, 0);
    // A form sends each line break as CRLF.
    const text = new Blob([message.value.replace(/\n/g, '\r\n')]).size;
    if (text > Number(messageMax)) return long;
    if (chosen.length > Number(filesMax)) return many;
    if (bytes <= Number(bytesMax)) return '';
    return attachments.canReduce() ? `${large} ${reducible}` : large;
  }

  /** Keeps the text and the selected files, so that the user can try again. */
  function showFailure(reason) {
    button.disabled = false;
    button.textContent = again;
    progress.hidden = true;
    say(reason, 'alert');
    state.scrollIntoView({ block: 'center' });
    drafts.resume();
  }

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (event.submitter?.formAction.endsWith('/draft')) return drafts.saveNow();
    button.disabled = true;
    await attachments.settled();
    say(problem(), 'alert');
    button.disabled = state.textContent === '';
    if (!button.disabled) return;
    const request = new XMLHttpRequest();
    request.open('POST', form.action);
    progress.hidden = false;
    await drafts.pause();
    request.upload.addEventListener('progress', ({ loaded, total }) => {
      progress.value = total > 0 ? Math.floor((100 * loaded) / total) : 0;
      state.textContent = sending.replace('{percent}', String(progress.value));
    });
    for (const end of ['error', 'timeout', 'abort']) request.addEventListener(end, () => showFailure(failed));
    request.addEventListener('load', () => {
      if (request.status === 401) return showFailure(ended);
      if (request.responseURL.endsWith('/sent')) {
        forget(form.dataset.letter);
        return location.assign(request.responseURL);
      }
      const response = new DOMParser().parseFromString(request.responseText, 'text/html');
      showFailure(response.querySelector('.alert')?.textContent ?? failed);
    });
    const content = new FormData(form);
    content.delete('file');
    for (const { file, name } of attachments.files()) content.append('file', file, name);
    request.send(content);
  });
}

const DRAFT_MS = 4000;

/** Saves a draft on the server a few seconds after each change. `pause` also waits for a save that is in progress. */
function setUpDraftSaving(form, onEnded) {
  const { draftPlace, draftKept, draftApart } = form.dataset;
  const state = document.getElementById('draft-state');
  let timer = null;
  let isPaused = false;
  let saving = Promise.resolve();

  async function save() {
    const content = new FormData(form);
    content.delete('file');
    const headers = { accept: 'application/json' };
    const response = await fetch(draftPlace, { method: 'POST', body: content, headers });
    if (response.status === 401) onEnded();
    if (!response.ok) {
      state.textContent = ''; // The latest text has not been saved.
      return;
    }
    const { name, version, isApart } = await response.json();
    if (form.elements.namedItem('draft').value !== name) {
      const before = sessionStorage.getItem(STORAGE_PREFIX + form.dataset.letter);
      forget(form.dataset.letter);
      form.dataset.letter = form.dataset.letter.replace(/\S*$/, () => name);
      if (before !== null) sessionStorage.setItem(STORAGE_PREFIX + form.dataset.letter, before);
      history.replaceState(null, '', `./write?draft=${name}`); // A reload then opens this draft.
    }
    form.elements.namedItem('draft').value = name;
    form.elements.namedItem('version').value = version;
    state.textContent = isApart ? draftApart : draftKept;
  }

  function saveNow() {
    clearTimeout(timer);
    timer = null;
    // If the connection is down, the browser still has the text and the next change retries.
    saving = saving.then(save).catch(() => {});
    return saving;
  }

  if (draftPlace) {
    form.addEventListener('input', () => {
      if (!isPaused) timer ??= setTimeout(saveNow, DRAFT_MS);
    });
  }
  return {
    saveNow,
    pause() {
      isPaused = true;
      clearTimeout(timer);
      timer = null;
      return saving;
    },
    resume() {
      isPaused = false;
    },
  };
}
