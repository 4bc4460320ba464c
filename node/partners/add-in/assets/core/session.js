/**
 * The part of the mail add-in that every client shares: the Encrypt button, sign-in, the preview with its questions, and the
 * check before sending.
 *
 * Classic Outlook runs this file without a DOM or modules. Before version 2403 it accepts only ES2016, and no conditional
 * operator: so no `async`, `?:`, `?.`, `??`, object spread, or trailing comma in a call.
 *
 * @typedef {object} Adapter What a client provides for one draft. Every method returns a promise, and rejects on failure.
 * @property {() => Promise<Draft>} readDraft
 * @property {() => Promise<string | null>} readHeader The value of `SealgateAddIn.HEADER`, or null.
 * @property {(value: string | null) => Promise<unknown>} writeHeader Null removes the header, or sets it to `no`.
 * @property {() => Promise<string | null>} readCodes The value of `SealgateAddIn.CONFIRM_HEADER`, or null.
 * @property {(value: string | null) => Promise<unknown>} writeCodes Like `writeHeader`.
 * @property {(edit: (recipient: Recipient) => Recipient) => Promise<unknown>} editRecipients `edit` returns its argument for no change.
 * @property {Store} profile Outlives the draft. Holds tokens, and what the gateway said about each domain.
 * @property {Store} draftState Belongs to this draft, and is shared by all scripts that work on it.
 *
 * @typedef {object} Store Holds JSON values. A missing value is null or undefined; setting null removes a value.
 * @property {(key: string) => Promise<any>} get
 * @property {(key: string, value: any) => Promise<unknown>} set
 *
 * @typedef {object} Draft Addresses are bare, without display names.
 * @property {string} from
 * @property {string[]} to
 * @property {string[]} cc
 * @property {string[]} bcc
 * @property {string} subject
 * @property {boolean} [reply] It is a reply or a forward, whatever its subject says.
 * @property {string[]} [unresolved] Names of recipients without an address, such as a list that the client cannot expand.
 * @property {string[]} [newsgroups] These do not pass through the gateway.
 * @property {boolean} [isEndToEnd] The client encrypts the message itself.
 * @property {boolean} [isInvitation] Outlook sends a forwarded invitation without the header, although it can be read back.
 *
 * @typedef {{ field: 'to' | 'cc' | 'bcc', address: string }} Recipient
 *
 * @typedef {object} Question What the gateway would ask the sender (docs/reference/recipient-checks.md).
 * @property {'look-alike' | 'first-contact' | 'rule' | 'list'} kind
 * @property {string} code Confirms it.
 * @property {boolean} isCertain It is asked whatever the message contains.
 * @property {string} [recipient] Absent for a list.
 * @property {string} [suggestion]
 * @property {number} [count] The length of a list.
 *
 * @typedef {object} View What to show. It is plain JSON.
 * @property {Phase} phase Every phase but `ready` has a text, `phase.<phase>`.
 * @property {string} from
 * @property {boolean} hasButton The gateway honours the button for this sender.
 * @property {boolean} encrypt The button is on. Show it as a lock only with `hasButton`.
 * @property {boolean} isSignedIn
 * @property {boolean} hasEarlierLocks The header still holds the gateway to an earlier preview.
 * @property {{ address: string, result: string, isLocked: boolean }[]} recipients Empty unless the phase is `ready`.
 * @property {Question[] | null} questions Those that the user has not confirmed. Null if the gateway could not check.
 *
 * @typedef {'ready' | 'checking' | 'no-recipients' | 'signed-out' | 'preview-off' | 'other-account' | 'end-to-end'
 *   | 'invitation' | 'unreachable' | 'rate-limited' | 'too-many-recipients' | 'not-your-address' | 'invalid' | 'header-failed'} Phase
 *
 * @typedef {{ kind: 'bounce' | 'lock-lost' | 'no-lock' | 'other-account' | 'newsgroups', addresses: string[] }
 *   | { kind: 'question', question: Question }} Warning
 * @typedef {(key: string, values?: Record<string, string | number>) => string} Translate
 *
 * @typedef {object} Session
 * @property {() => Promise<View>} peek Uses no network.
 * @property {(options?: { force?: boolean }) => Promise<View>} refresh Calls the gateway if the draft has changed.
 * @property {(isOn: boolean) => Promise<View>} setEncrypt Uses no network. Call `refresh` afterwards.
 * @property {(codes: string[]) => Promise<unknown>} confirm Only at the user's request. Call `refresh` afterwards.
 * @property {(code: string) => Promise<unknown>} correct Uses the suggestion, or moves a list to Bcc. Likewise.
 * @property {() => Promise<Warning[]>} checkSend Never rejects, and takes 3.5 seconds at most. Ask the user if not empty.
 * @property {() => Promise<string | null>} requestCode Resolves with null, or an error that has a text, `error.<code>`.
 * @property {(code: string) => Promise<string | null>} submitCode Likewise.
 * @property {() => Promise<unknown>} signOut
 */
// biome-ignore lint/correctness/noUnusedVariables: the global that this script defines
var SealgateAddIn = (() => {
  const BASE = '{{base}}';
  const HEADER = 'X-Sealgate-Encrypt';
  const CONFIRM_HEADER = 'X-Sealgate-Confirm';
  const REQUEST_TIMEOUT_MS = 5000;
  /** Outlook interrupts the user if a send handler takes five seconds. */
  const SEND_TIMEOUT_MS = 2500;
  const LOCAL_TIMEOUT_MS = 1000;
  const STATUS_LIFETIME_MS = 10 * 60 * 1000;
  /** Sending completes a half-typed address, so its preview can appear just before the check, too late to be read. */
  const READING_TIME_MS = 1500;
  /** Until when the user takes every external recipient to have a lock. */
  const FULL_LOCK_KEY = 'full-lock-until';
  /** The user's confirmations. Codes that a draft brings with it do not count, because they may be another message's. */
  const CONFIRMED_KEY = 'confirmed';
  const DEFAULT_RETRY_SECONDS = 10;
  const LISTED_ADDRESSES = 5;
  const LOCKED_RESULTS = ['smime', 'openpgp', 'tls', 'pdf', 'webmail', 'encrypted'];
  const OTHER_RESULTS = ['unencrypted', 'bounce', 'undecided', 'internal'];
  const PREVIEW_ERRORS = ['signed-out', 'rate-limited', 'too-many-recipients', 'not-your-address', 'invalid'];
  const SIGN_IN_ERRORS = ['wrong-code', 'rate-limited', 'disabled', 'invalid'];
  const PREVIEWED = /^previewed(?:\s*;\s*except=([\s\S]*))?$/i;

  const lowerCase = (text) => text.toLowerCase();
  const unique = (items) => Array.from(new Set(items));
  const allRecipients = (draft) => unique(draft.to.concat(draft.cc, draft.bcc).map(lowerCase));
  const visibleRecipients = (draft) => draft.to.concat(draft.cc).map(lowerCase);
  const senderDomain = (draft) => lowerCase(draft.from.slice(draft.from.lastIndexOf('@') + 1));
  const tokenKey = (draft) => `token:${lowerCase(draft.from)}`;
  const statusKey = (draft) => `status:${senderDomain(draft)}`;
  const isPreviewed = (header) => header !== null && PREVIEWED.test(header);
  const isButton = (header) => normalizeHeader(header) !== null && !isPreviewed(header);

  /** `no` means the same as no header. */
  function normalizeHeader(value) {
    const header = (value || '').trim();
    if (header === '' || lowerCase(header) === 'no') return null;
    return header;
  }

  function exceptions(header) {
    const list = PREVIEWED.exec(header)[1] || '';
    return list.split(/[\s,]+/).filter(Boolean);
  }

  function keepExceptions(header, allowed) {
    if (!isPreviewed(header)) return header;
    const listed = exceptions(header);
    const kept = listed.filter((address) => allowed.includes(lowerCase(address)));
    if (kept.length === listed.length) return header;
    if (kept.length === 0) return 'previewed';
    return `previewed; except=${kept.join(', ')}`;
  }

  /** Colleagues can read the header, so it must not name a recipient who was removed or moved to Bcc. */
  const withoutHiddenRecipients = (header, draft) => keepExceptions(header, visibleRecipients(draft));

  /** The header that keeps the promises of both the draft's own header and the one that another client recorded. */
  function mergeHeaders(header, recorded, draft) {
    if (isButton(header)) return header;
    if (!isPreviewed(header) || isButton(recorded)) return withoutHiddenRecipients(recorded, draft);
    return withoutHiddenRecipients(keepExceptions(header, exceptions(recorded).map(lowerCase)), draft);
  }

  /** Resolves with `fallback` if the promise rejects or is late. */
  function settleWithin(promise, timeoutMs, fallback) {
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(fallback), timeoutMs);
      const settle = (value) => {
        clearTimeout(timer);
        resolve(value);
      };
      promise.then(settle, () => settle(fallback));
    });
  }

  /** Resolves with `{ body }` or `{ error, retrySeconds }`, and never rejects. */
  function post(path, request, token) {
    const headers = { 'Content-Type': 'application/json' };
    if (token) headers.Authorization = `Bearer ${token}`;
    const options = { method: 'POST', headers, body: JSON.stringify(request), credentials: 'omit' };
    if (typeof AbortSignal !== 'undefined' && AbortSignal.timeout) {
      options.signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
    }
    const result = fetch(`${BASE}api/${path}`, options).then((response) =>
      response.json().then((body) => {
        if (response.ok) return { body: body || {} };
        const retrySeconds = Number(response.headers.get('Retry-After')) || DEFAULT_RETRY_SECONDS;
        return { error: body.error || 'unreachable', retrySeconds };
      })
    );
    return settleWithin(result, REQUEST_TIMEOUT_MS, { error: 'unreachable' });
  }

  function previewRequest(draft, header) {
    const { from, to, cc, bcc, subject, reply } = draft;
    return { from, to, cc, bcc, subject, reply, encrypt: isButton(header) };
  }

  /** The state of a draft that this add-in has not seen yet. A reopened draft brings its header, and so its locks. */
  function initialState(draft, header) {
    const state = { request: null, header: null, results: [], locked: [], previewHeader: null };
    if (!isPreviewed(header)) return state;
    const unlocked = exceptions(header).map(lowerCase);
    state.locked = allRecipients(draft).filter((address) => !unlocked.includes(address));
    state.previewHeader = header;
    return state;
  }

  /** Whether the stored results are those of the draft as it is now, header included. */
  function isCurrent({ draft, header, state }) {
    return state.request === JSON.stringify(previewRequest(draft, header)) && state.header === header;
  }

  /** @returns {Question[] | null} An older gateway sends none, and a newer one may have other topics. */
  function toQuestions({ questions }) {
    if (questions === null) return null;
    return (questions || [])
      .filter(({ topic }) => topic === 'address' || topic === 'list')
      .map(({ topic, doubt, code, isCertain, recipient, suggestion, count }) => {
        const kind = [topic, doubt].find((name) => ['list', 'look-alike', 'first-contact'].includes(name));
        return { kind: kind || 'rule', code, isCertain, recipient, suggestion, count };
      });
  }

  /** @returns {Question[]} */
  const lastQuestions = ({ state }) => state.questions || [];

  /** @returns {Question[]} */
  function openQuestions(snapshot) {
    if (!isCurrent(snapshot)) return [];
    const codes = snapshot.confirmed.map(({ code }) => code);
    return lastQuestions(snapshot).filter(({ code }) => !codes.includes(code));
  }

  /** Only the gateway can tell whether a list is still the same. */
  function isConfirmationCurrent({ code, from, recipient }, snapshot) {
    if (from !== snapshot.draft.from) return false;
    if (recipient) return allRecipients(snapshot.draft).includes(lowerCase(recipient));
    return !snapshot.state.questions || lastQuestions(snapshot).some((question) => question.code === code);
  }

  /** @returns {(recipient: Recipient) => Recipient} */
  function toCorrection({ recipient: mistyped, suggestion }, results) {
    const external = results.filter(({ result }) => result !== 'internal').map(({ address }) => address);
    return (recipient) => {
      const { field, address } = recipient;
      if (suggestion && lowerCase(address) === lowerCase(mistyped)) return { field, address: suggestion };
      if (!mistyped && field !== 'bcc' && external.includes(address)) return { field: 'bcc', address };
      return recipient;
    };
  }

  /** The reason why the gateway need not be asked for a preview, or null. */
  function localPhase({ draft, status, token }) {
    if (draft.isInvitation) return 'invitation';
    if (!status) return 'checking';
    if (!status.button) return 'other-account';
    if (draft.isEndToEnd) return 'end-to-end';
    if (!status.preview) return 'preview-off';
    if (!token) return 'signed-out';
    if (allRecipients(draft).length === 0) return 'no-recipients';
    return null;
  }

  /** @returns {View} */
  function toView(snapshot, failure) {
    const { draft, header, state, status, token } = snapshot;
    const hasButton = Boolean(status && status.button);
    let phase = failure || localPhase(snapshot) || 'checking';
    if (!failure && !localPhase(snapshot) && isCurrent(snapshot)) phase = 'ready';
    const withoutAddress = (draft.unresolved || [])
      .map((address) => ({ address, result: 'undecided' }))
      .concat((draft.newsgroups || []).map((address) => ({ address, result: 'unencrypted' })));
    let recipients = [];
    let questions = [];
    if (phase === 'ready') {
      recipients = state.results.concat(withoutAddress);
      questions = openQuestions(snapshot);
      if (state.questions === null) questions = null;
    }
    if (phase === 'no-recipients' && withoutAddress.length > 0) {
      phase = 'ready';
      recipients = withoutAddress;
    }
    return {
      phase,
      from: draft.from,
      hasButton,
      encrypt: isButton(header),
      isSignedIn: Boolean(token),
      hasEarlierLocks: hasButton && isPreviewed(header) && !['ready', 'no-recipients'].includes(phase),
      recipients: recipients.map(({ address, result }) => ({
        address,
        result,
        isLocked: LOCKED_RESULTS.includes(result),
      })),
      questions,
    };
  }

  /** @returns {Warning[]} */
  function toWarnings(snapshot, sentAt) {
    const { draft, header, state, status } = snapshot;
    const recipients = allRecipients(draft);
    const locked = state.locked.filter((address) => recipients.includes(address));
    if (draft.isEndToEnd) return [];
    if (!status || !status.button) {
      if (!isButton(header) && locked.length === 0) return [];
      return [{ kind: 'other-account', addresses: [draft.from] }];
    }
    const withResult = (...results) =>
      state.results.filter(({ result }) => results.includes(result)).map(({ address }) => lowerCase(address));
    const warnings = [];
    if (isCurrent(snapshot)) warnings.push({ kind: 'bounce', addresses: withResult('bounce') });
    if (isButton(header)) {
      warnings.push({ kind: 'newsgroups', addresses: draft.newsgroups || [] });
    } else {
      const safe = withResult('internal', 'bounce');
      let unlocked = recipients.filter((address) => !safe.includes(address));
      if (isPreviewed(header)) {
        unlocked = exceptions(header).map(lowerCase).concat(withResult('unencrypted', 'undecided'));
      }
      warnings.push({ kind: 'lock-lost', addresses: locked.filter((address) => unlocked.includes(address)) });
      if (sentAt < snapshot.fullLockUntil) {
        const known = locked.concat(safe);
        let added = recipients.filter((address) => unlocked.includes(address) && !known.includes(address));
        if (!isPreviewed(header)) added = added.concat(draft.unresolved || []);
        warnings.push({ kind: 'no-lock', addresses: added.concat(draft.newsgroups || []) });
      }
    }
    const questions = openQuestions(snapshot)
      .filter(({ kind, isCertain }) => isCertain || kind === 'look-alike')
      .map((question) => ({ kind: 'question', question }));
    return warnings.filter(({ addresses }) => addresses.length > 0).concat(questions);
  }

  /** An unknown result, and a lock that no header would guarantee, count as undecided. */
  function toResult({ address, result }, header) {
    const isGuaranteed = isButton(header) || isPreviewed(header);
    const isKnown = OTHER_RESULTS.includes(result) || (isGuaranteed && LOCKED_RESULTS.includes(result));
    if (isKnown) return { address: String(address), result };
    return { address: String(address), result: 'undecided' };
  }

  /**
   * @param {Adapter} adapter
   * @returns {Session}
   */
  function createSession(adapter) {
    let lastStep = Promise.resolve();
    /** A response counts only if no later refresh has begun. */
    let generation = 0;
    let latestRefresh = null;
    let retryAt = 0;
    /** For the send check, if the client is too slow to be read again. */
    let lastKnown = null;

    function readSnapshot() {
      const stored = ['state', FULL_LOCK_KEY, CONFIRMED_KEY].map((key) => adapter.draftState.get(key));
      return Promise.all([adapter.readDraft(), adapter.readHeader(), ...stored]).then(
        ([draft, value, storedState, fullLockUntil, storedConfirmed]) => {
          const header = normalizeHeader(value);
          const state = storedState || initialState(draft, header);
          const confirmed = storedConfirmed || [];
          const profile = [statusKey(draft), tokenKey(draft)].map((key) => adapter.profile.get(key));
          return Promise.all(profile).then(([domainStatus, token]) => {
            let status = domainStatus;
            if (draft.isInvitation) status = { button: false, preview: false, checkedAt: Date.now() };
            return { draft, header, state, status, token, confirmed, fullLockUntil: fullLockUntil || 0 };
          });
        }
      );
    }

    /** Runs steps one at a time, each on a fresh snapshot. No step waits for the network. */
    function withSnapshot(step) {
      const result = lastStep.then(readSnapshot).then((snapshot) => {
        lastKnown = snapshot;
        return step(snapshot);
      });
      lastStep = result.catch(() => {});
      return result;
    }

    /** Sets the header and reads it back, and only then stores the state from which locks are shown. */
    function commit(snapshot, header, changes) {
      const state = Object.assign({}, snapshot.state, changes);
      const committed = Object.assign({}, snapshot, { header, state });
      lastKnown = committed;
      let written = Promise.resolve();
      if (header !== snapshot.header) {
        written = adapter
          .writeHeader(header)
          .then(() => adapter.readHeader())
          .then((value) => {
            if (normalizeHeader(value) !== header) throw new Error('The header was not set');
          });
      }
      return written.then(() => adapter.draftState.set('state', state)).then(() => committed);
    }

    /** The header of the last preview stays until the next one, but does not leave through another account. */
    function carryOverHeader(snapshot) {
      const { draft, header, state, status } = snapshot;
      if (isButton(header) || (status && status.button && isCurrent(snapshot))) return snapshot;
      let wanted = null;
      if (!status) wanted = withoutHiddenRecipients(header, draft);
      else if (status.button) wanted = withoutHiddenRecipients(header || state.previewHeader, draft);
      if (wanted === header) return snapshot;
      return commit(snapshot, wanted, {});
    }

    /** Makes the draft carry the codes of these confirmations, and no others. */
    function writeCodes(confirmed) {
      const wanted = confirmed.map(({ code }) => code).join(', ') || null;
      return adapter
        .readCodes()
        .then((value) => normalizeHeader(value) !== wanted && adapter.writeCodes(wanted));
    }

    /** Never rejects: the gateway asks if a code is missing, and ignores one that answers nothing. */
    function carryOverCodes(snapshot) {
      const confirmed = snapshot.confirmed.filter((entry) => isConfirmationCurrent(entry, snapshot));
      const stored =
        confirmed.length < snapshot.confirmed.length && adapter.draftState.set(CONFIRMED_KEY, confirmed);
      const result = () => Object.assign({}, snapshot, { confirmed });
      return Promise.all([stored, writeCodes(confirmed)]).then(result, result);
    }

    const carryOver = (snapshot) => Promise.resolve(carryOverHeader(snapshot)).then(carryOverCodes);

    /** A domain that is known stays known while the gateway is unreachable. */
    function updateStatus({ draft, status }, force) {
      if (status && !force && Date.now() - status.checkedAt < STATUS_LIFETIME_MS) return null;
      return post('status', { domain: senderDomain(draft) }).then(({ body }) => {
        if (!body || typeof body.button !== 'boolean') return null;
        const fresh = { button: body.button, preview: body.preview === true, checkedAt: Date.now() };
        return adapter.profile.set(statusKey(draft), fresh);
      });
    }

    function applyPreview(snapshot, body) {
      let header = snapshot.header;
      let previewHeader = snapshot.state.previewHeader;
      if (!isButton(header)) {
        header = body.header;
        previewHeader = null;
        if (isPreviewed(header)) previewHeader = header;
      }
      const results = body.recipients.map((recipient) => toResult(recipient, header));
      const locked = results
        .filter(({ result }) => LOCKED_RESULTS.includes(result))
        .map(({ address }) => lowerCase(address));
      const changes = { request: JSON.stringify(previewRequest(snapshot.draft, header)), header, results };
      changes.previewHeader = previewHeader;
      changes.questions = toQuestions(body);
      changes.locked = unique(snapshot.state.locked.concat(locked));
      return commit(snapshot, header, changes)
        .then(carryOverCodes)
        .then(toView, () => toView(snapshot, 'header-failed'));
    }

    function handlePreview(snapshot, { body, error, retrySeconds }) {
      if (
        body &&
        Array.isArray(body.recipients) &&
        (body.header === null || typeof body.header === 'string')
      ) {
        return applyPreview(snapshot, body);
      }
      if (error === 'rate-limited') retryAt = Date.now() + retrySeconds * 1000;
      if (error === 'signed-out') {
        const signedOut = Object.assign({}, snapshot, { token: null });
        return adapter.profile.set(tokenKey(snapshot.draft), null).then(() => toView(signedOut));
      }
      if (error === 'disabled') return toView(snapshot, 'preview-off');
      if (PREVIEW_ERRORS.includes(error)) return toView(snapshot, error);
      return toView(snapshot, 'unreachable');
    }

    /** Resolves with null if the response is stale. */
    function preview(snapshot, force, isLatest) {
      if (!snapshot.status) return toView(snapshot, 'unreachable');
      if (localPhase(snapshot) || (isCurrent(snapshot) && !force)) return toView(snapshot);
      if (Date.now() < retryAt) return toView(snapshot, 'rate-limited');
      const request = previewRequest(snapshot.draft, snapshot.header);
      return post('preview', request, snapshot.token).then((response) =>
        withSnapshot((now) => {
          const isSame = JSON.stringify(previewRequest(now.draft, now.header)) === JSON.stringify(request);
          if (!isLatest() || !isSame || now.token !== snapshot.token) return null;
          return handlePreview(now, response);
        })
      );
    }

    function startRefresh(forceStatus, forcePreview) {
      generation += 1;
      const own = generation;
      const isLatest = () => own === generation;
      latestRefresh = withSnapshot((snapshot) => snapshot)
        .then((snapshot) => updateStatus(snapshot, forceStatus))
        .then(() => withSnapshot(carryOver))
        .then((snapshot) => isLatest() && preview(snapshot, forcePreview, isLatest))
        .then((view) => {
          if (!isLatest()) return latestRefresh;
          return view || startRefresh(false, false);
        });
      return latestRefresh;
    }

    const peek = () => withSnapshot((snapshot) => toView(snapshot)).then(noteShown);

    function refresh(options) {
      const force = Boolean(options && options.force);
      return startRefresh(force, force).then(noteShown);
    }

    function setEncrypt(isOn) {
      return withSnapshot((snapshot) => {
        const { draft, header, state, status } = snapshot;
        if (isOn === isButton(header) || (isOn && !(status && status.button))) return toView(snapshot);
        // Turning the button off gives up the locks that it brought, but not those of the preview before it.
        let next = 'yes';
        let changes = { lockedBeforeButton: state.locked };
        if (!isOn) {
          next = withoutHiddenRecipients(state.previewHeader, draft);
          changes = { locked: state.lockedBeforeButton || [] };
        }
        return commit(snapshot, next, changes).then(toView, () => toView(snapshot, 'header-failed'));
      }).then(noteShown);
    }

    function confirm(codes) {
      return withSnapshot((snapshot) => {
        const added = lastQuestions(snapshot)
          .filter(({ code }) => codes.includes(code))
          .map(({ code, recipient }) => ({ code, recipient, from: snapshot.draft.from }));
        const confirmed = snapshot.confirmed.filter(({ code }) => !codes.includes(code)).concat(added);
        return writeCodes(confirmed).then(() => adapter.draftState.set(CONFIRMED_KEY, confirmed));
      });
    }

    function correct(code) {
      return withSnapshot((snapshot) => {
        const question = lastQuestions(snapshot).find((candidate) => candidate.code === code);
        return question && adapter.editRecipients(toCorrection(question, snapshot.state.results));
      });
    }

    /** Notes whether a view that the client is about to show has a lock for every external recipient. */
    function noteShown(view) {
      if (view.encrypt || !['ready', 'no-recipients'].includes(view.phase)) return view;
      const external = view.recipients.filter(({ result }) => result !== 'internal');
      const isFullLock = external.length > 0 && external.every(({ isLocked }) => isLocked);
      return adapter.draftState
        .get(FULL_LOCK_KEY)
        .then((until) => {
          let next = Number.MAX_SAFE_INTEGER;
          if (!isFullLock) next = Math.min(until || 0, Date.now() + READING_TIME_MS);
          return next !== (until || 0) && adapter.draftState.set(FULL_LOCK_KEY, next);
        })
        .then(() => view);
    }

    function checkSend() {
      const sentAt = Date.now();
      const findWarnings = (snapshot) => toWarnings(snapshot, sentAt);
      const refreshed = withSnapshot((snapshot) => snapshot).then(({ header, state, token }) => {
        if (token || header || state.locked.length > 0) return startRefresh(false, true);
        return null;
      });
      return settleWithin(refreshed, SEND_TIMEOUT_MS, null).then(() => {
        // A late response must not change the header of a message that is on its way.
        generation += 1;
        latestRefresh = withSnapshot(carryOver).then(toView);
        latestRefresh.catch(() => {});
        return settleWithin(withSnapshot(findWarnings), LOCAL_TIMEOUT_MS, null).then((warnings) => {
          if (warnings || !lastKnown) return warnings || [];
          return findWarnings(lastKnown);
        });
      });
    }

    function signInError(error) {
      if (SIGN_IN_ERRORS.includes(error)) return error;
      return 'unreachable';
    }

    function requestCode() {
      return adapter
        .readDraft()
        .then((draft) => post('code', { address: draft.from }))
        .then(({ body, error }) => {
          if (body) return null;
          return signInError(error);
        });
    }

    function submitCode(code) {
      return adapter.readDraft().then((draft) =>
        post('token', { address: draft.from, code: code.replace(/\s/g, '') }).then(({ body, error }) => {
          if (!body || typeof body.token !== 'string') return signInError(error);
          return adapter.profile.set(tokenKey(draft), body.token).then(() => null);
        })
      );
    }

    const signOut = () => withSnapshot(({ draft }) => adapter.profile.set(tokenKey(draft), null));

    return { peek, refresh, setEncrypt, confirm, correct, checkSend, requestCode, submitCode, signOut };
  }

  /**
   * @param {Record<string, any>} texts The content of `core/texts.json`.
   * @param {string} locale Such as `de-CH`.
   * @returns {Translate & { language: string }}
   */
  function translator(texts, locale) {
    let language = lowerCase(locale || '').split(/[-_]/)[0];
    if (!texts[language]) language = 'en';
    const translate = (key, values) =>
      key
        .split('.')
        .reduce((group, name) => group[name], texts[language])
        .replace(/\{\{(\w+)\}\}/g, (_placeholder, name) => String(values[name]));
    return Object.assign(translate, { language });
  }

  /**
   * @param {Question} question
   * @param {Translate} translate
   */
  function describeQuestion(question, translate) {
    if (question.suggestion) return translate('question.suggestion', question);
    return translate(`question.${question.kind}`, question);
  }

  /**
   * @param {Warning} warning
   * @param {Translate} translate
   */
  function describeWarning({ kind, addresses, question }, translate) {
    if (question) return describeQuestion(question, translate);
    let list = addresses.slice(0, LISTED_ADDRESSES).join(', ');
    const count = addresses.length - LISTED_ADDRESSES;
    if (count > 0) list = translate('warning.more', { list, count });
    return translate(`warning.${kind}`, { list });
  }

  return {
    HEADER,
    CONFIRM_HEADER,
    normalizeHeader,
    isButton,
    mergeHeaders,
    settleWithin,
    createSession,
    translator,
    describeQuestion,
    describeWarning,
  };
})();
