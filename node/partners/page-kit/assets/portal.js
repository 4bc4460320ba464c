/**
 * Progressive enhancement for the compose forms of the portal and webmail: adding files one at a time, checking limits
 * before the upload, a progress bar, retrying after a lost connection, and local times.
 *
 * The text is kept in this window's session storage, per message, for as long as the session in which it was typed.
 * Webmail also saves a draft on the server. The form works without this script.
 */
const KEPT = 'sealgate-reply-';

const language = document.querySelector('.language select');
if (language) {
  language.form.querySelector('button').hidden = true;
  language.addEventListener('change', () => language.form.submit());
}
showLocalTimes();
const form = document.getElementById('reply');
if (form) assist(form);
else if (document.querySelector('[data-draft=ended]'))
  forget(/\/letter\/([^/]+)/.exec(location.pathname)?.[1] ?? null);

for (const end of document.querySelectorAll('form[action$="/sign-out"]')) {
  end.addEventListener('submit', () => forget(null));
}

function showLocalTimes() {
  const parts = { day: 'numeric', month: 'long', year: 'numeric', hour: '2-digit', minute: '2-digit' };
  const { lang } = document.documentElement;
  const place = lang === 'en' ? 'en-GB' : lang; // As the server writes them.
  const format = new Intl.DateTimeFormat(place, { ...parts, timeZoneName: 'short' });
  for (const time of document.querySelectorAll('time:not([data-day])')) {
    time.textContent = format.format(new Date(time.dateTime));
  }
}

/** Null: of every letter. */
function forget(letter) {
  for (const key of Object.keys(sessionStorage)) {
    if (key.startsWith(KEPT) && (letter === null || key === KEPT + letter)) sessionStorage.removeItem(key);
  }
}

/** What was typed in an earlier session belongs to whoever sat here then. */
function draftOf({ letter, session }) {
  const [typedIn, ...text] = (sessionStorage.getItem(KEPT + letter) ?? '').split('\n');
  return typedIn === session ? text.join('\n') : '';
}

function sizeText(bytes) {
  const isMb = bytes >= 1024 * 1024;
  const number = isMb ? bytes / (1024 * 1024) : Math.ceil(bytes / 1024);
  const digits = { maximumFractionDigits: isMb ? 1 : 0 };
  return `${new Intl.NumberFormat(document.documentElement.lang, digits).format(number)} ${isMb ? 'MB' : 'KB'}`;
}

function assist(form) {
  const { sending, failed, again, ended, large, many, long, remove } = form.dataset;
  const { session, bytesMax, filesMax, messageMax } = form.dataset;
  const message = form.elements.namedItem('message');
  const input = form.elements.namedItem('file');
  const button = form.querySelector('button[type=submit]');
  const list = document.getElementById('chosen');
  const progress = document.getElementById('progress');
  const state = document.getElementById('state');
  const drafts = draftsOf(form);
  let chosen = [];

  for (const hint of document.querySelectorAll('.script-only')) hint.hidden = false;
  if (message.value === '') message.value = draftOf(form.dataset);
  message.addEventListener('input', () => {
    sessionStorage.setItem(KEPT + form.dataset.letter, `${session}\n${message.value}`);
  });

  // Enter in the line of the subject would send what is half written.
  form.elements.namedItem('subject')?.addEventListener('keydown', (event) => {
    if (event.key === 'Enter') event.preventDefault();
  });

  function problem() {
    const bytes = chosen.reduce((sum, file) => sum + file.size, 0);
    // A form sends each line end as two octets.
    const text = new Blob([message.value.replace(/\n/g, '\r\n')]).size;
    if (text > Number(messageMax)) return long;
    if (chosen.length > Number(filesMax)) return many;
    return bytes > Number(bytesMax) ? large : '';
  }

  /** All that was written and chosen stays where it is, for another try. */
  function broken(why) {
    button.disabled = false;
    button.textContent = again;
    progress.hidden = true;
    state.textContent = why;
    drafts.goOn();
  }

  function showChosen() {
    const rows = chosen.map((file) => {
      const row = document.createElement('li');
      const name = document.createElement('bdi');
      name.textContent = file.name;
      const drop = document.createElement('button');
      drop.type = 'button';
      drop.className = 'quiet';
      drop.textContent = '×';
      drop.setAttribute(
        'aria-label',
        remove.replace('{name}', () => file.name),
      );
      drop.addEventListener('click', () => {
        chosen = chosen.filter((one) => one !== file);
        showChosen();
        input.focus();
      });
      const words = document.createElement('span');
      words.append(name, ` (${sizeText(file.size)})`);
      row.append(words, drop);
      return row;
    });
    list.replaceChildren(...rows);
    state.textContent = problem();
  }

  const isSame = (a, b) => a.name === b.name && a.size === b.size && a.lastModified === b.lastModified;
  // A phone gives one file at a time, and each choice would replace the one before.
  input.addEventListener('change', () => {
    const added = [...input.files].filter((file) => !chosen.some((one) => isSame(one, file)));
    chosen = [...chosen, ...added];
    input.value = '';
    showChosen();
  });

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (event.submitter?.formAction.endsWith('/draft')) return drafts.keep();
    state.textContent = problem();
    if (state.textContent !== '') return;
    const request = new XMLHttpRequest();
    request.open('POST', form.action);
    button.disabled = true;
    progress.hidden = false;
    await drafts.rest();
    request.upload.addEventListener('progress', ({ loaded, total }) => {
      progress.value = total > 0 ? Math.floor((100 * loaded) / total) : 0;
      state.textContent = sending.replace('{percent}', String(progress.value));
    });
    for (const end of ['error', 'timeout', 'abort']) request.addEventListener(end, () => broken(failed));
    request.addEventListener('load', () => {
      if (request.status === 401) return broken(ended);
      if (request.responseURL.endsWith('/sent')) {
        forget(form.dataset.letter);
        return location.assign(request.responseURL);
      }
      const response = new DOMParser().parseFromString(request.responseText, 'text/html');
      broken(response.querySelector('.alert')?.textContent ?? failed);
    });
    const content = new FormData(form);
    content.delete('file');
    for (const file of chosen) content.append('file', file);
    request.send(content);
  });
}

const DRAFT_MS = 4000;

/** Keeps what is written on the server as well, some seconds after it was typed; `rest` waits for a draft that is under way. */
function draftsOf(form) {
  const { draftPlace, draftKept, draftApart, ended } = form.dataset;
  const state = document.getElementById('draft-state');
  let timer = null;
  let isResting = false;
  let keeping = Promise.resolve();

  async function save() {
    const content = new FormData(form);
    content.delete('file');
    const headers = { accept: 'application/json' };
    const response = await fetch(draftPlace, { method: 'POST', body: content, headers });
    if (response.status === 401) {
      state.textContent = ended;
      return;
    }
    if (!response.ok) return;
    const { name, version, isApart } = await response.json();
    if (form.elements.namedItem('draft').value !== name) {
      const before = sessionStorage.getItem(KEPT + form.dataset.letter);
      forget(form.dataset.letter);
      form.dataset.letter = form.dataset.letter.replace(/\S*$/, () => name);
      if (before !== null) sessionStorage.setItem(KEPT + form.dataset.letter, before);
      history.replaceState(null, '', `./write?draft=${name}`); // Loaded again it is this draft.
    }
    form.elements.namedItem('draft').value = name;
    form.elements.namedItem('version').value = version;
    state.textContent = isApart ? draftApart : draftKept;
  }

  function keep() {
    clearTimeout(timer);
    timer = null;
    // Without a line the text is in the browser, and the next change tries again.
    keeping = keeping.then(save).catch(() => {});
    return keeping;
  }

  if (draftPlace) {
    form.addEventListener('input', () => {
      if (!isResting) timer ??= setTimeout(keep, DRAFT_MS);
    });
  }
  return {
    keep,
    rest() {
      isResting = true;
      clearTimeout(timer);
      timer = null;
      return keeping;
    },
    goOn() {
      isResting = false;
    },
  };
}
