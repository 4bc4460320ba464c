/**
 * The core's Adapter (core/session.js) for the message that is open in Outlook. It never reads the body or attachments.
 *
 * The pane, the ribbon button and the events run in separate runtimes, which share only the message and its session data.
 * Classic Outlook loads this file for events, so the core's syntax restrictions apply.
 */
// biome-ignore lint/correctness/noUnusedVariables: the global that this script defines
var SealgateOutlookAdapter = (() => {
  /** Outlook converts header names to lower case. */
  const HEADER = SealgateAddIn.HEADER.toLowerCase();
  const CONFIRM_HEADER = SealgateAddIn.CONFIRM_HEADER.toLowerCase();
  const FIELDS = ['to', 'cc', 'bcc'];
  const PHONES = ['OutlookAndroid', 'OutlookIOS'];
  const BUTTON_VALUE = 'yes';
  const REQUESTED_KEY = 'encryption-requested';
  const RESTORED_KEY = 'header-restored';
  const RECORD_PROPERTY = 'request';
  /** Outlook on Mac needs the network for custom properties. */
  const RECORD_TIMEOUT_MS = 3000;
  /** Recording a preview's header must leave time for the rest of the send check. */
  const PREVIEW_RECORD_TIMEOUT_MS = 1000;
  /** Excludes X.500 addresses, which start with a slash. */
  const SMTP_ADDRESS = /^[^\s@/][^\s@]*@[^\s@]+$/;

  /** Phones report Mailbox 1.5, but those that raise our events have every later API that is used here. */
  function supports(version) {
    const { mailbox, requirements } = Office.context;
    return PHONES.includes(mailbox.diagnostics.hostName) || requirements.isSetSupported('Mailbox', version);
  }

  /** Office.js reports some errors to the callback, and throws others. */
  function callOffice(target, method, ...parameters) {
    return new Promise((resolve, reject) => {
      target[method](...parameters, (result) => {
        if (result.status === 'succeeded') resolve(result.value);
        else reject(result.error);
      });
    });
  }

  /** Exchange expands a list after sending, so the list's own address says nothing about its members. */
  const isResolved = ({ emailAddress, recipientType }) =>
    recipientType !== 'distributionList' && SMTP_ADDRESS.test(emailAddress);
  const toAddresses = (recipients) => recipients.filter(isResolved).map(({ emailAddress }) => emailAddress);

  function toDraft(sender, [to, cc, bcc], subject, reply, isInvitation) {
    const from = sender.emailAddress || Office.context.mailbox.userProfile.emailAddress;
    if (!SMTP_ADDRESS.test(from)) throw new Error('The sender has no SMTP address');
    const unresolved = to
      .concat(cc, bcc)
      .filter((recipient) => !isResolved(recipient))
      .map(({ displayName, emailAddress }) => displayName || emailAddress);
    return {
      from,
      to: toAddresses(to),
      cc: toAddresses(cc),
      bcc: toAddresses(bcc),
      subject: subject || '',
      reply,
      unresolved,
      isInvitation,
    };
  }

  /**
   * The calls that carry out an edit (see core/session.js), in an order in which a failure loses no recipient. Throws if that
   * would overwrite a recipient without an address, such as a contact group, which cannot be set again.
   */
  function toRecipientCalls(lists, edit) {
    const remaining = { to: [], cc: [], bcc: [] };
    const moved = { to: [], cc: [], bcc: [] };
    const changed = new Set();
    FIELDS.forEach((field, index) => {
      for (const recipient of lists[index]) {
        const before = { field, address: recipient.emailAddress };
        const after = (isResolved(recipient) && edit(before)) || before;
        if (after !== before) changed.add(field);
        let entry = recipient;
        if (after.address !== before.address)
          entry = { displayName: after.address, emailAddress: after.address };
        if (after.field === field) remaining[field].push(entry);
        else moved[after.field].push(entry);
      }
    });
    const overwrites = Array.from(changed, (field) => [field, 'setAsync', remaining[field]]);
    if (overwrites.some(([, , list]) => list.some(({ emailAddress }) => !SMTP_ADDRESS.test(emailAddress)))) {
      throw new Error('A recipient has no SMTP address');
    }
    return FIELDS.filter((field) => moved[field].length > 0)
      .map((field) => [field, 'addAsync', moved[field]])
      .concat(overwrites);
  }

  /** @returns {Store} */
  function sessionDataStore(item, call) {
    // `getAsync` fails for a missing key, which could not be told apart from a real failure.
    const get = (key) =>
      call(item.sessionData, 'getAllAsync').then((values) => {
        // Without any keys, some clients return the string "{}".
        if (!values || typeof values[key] !== 'string') return undefined;
        return JSON.parse(values[key]);
      });
    return { get, set: (key, value) => call(item.sessionData, 'setAsync', key, JSON.stringify(value)) };
  }

  /** @returns {Store} For clients without session data, which do not raise our events either. */
  function memoryStore() {
    const values = new Map();
    return {
      get: (key) => Promise.resolve(values.get(key)),
      set: (key, value) => Promise.resolve(values.set(key, value)),
    };
  }

  function saveToken(key, token) {
    const settings = Office.context.roamingSettings;
    const previous = settings.get(key);
    if (token) settings.set(key, token);
    else settings.remove(key);
    return callOffice(settings, 'saveAsync').catch((error) => {
      // An unsaved token works until the pane closes. An unsaved removal must not look like a sign-out.
      if (token) return;
      settings.set(key, previous);
      throw error;
    });
  }

  /**
   * Tokens are in the roaming settings, the only lasting store that all runtimes can read. Each runtime has a copy from
   * when it was loaded, and saves that copy as a whole. So only the pane saves, only for tokens, and it passes a change on
   * to the other runtimes through the draft.
   *
   * @returns {Store}
   */
  function profileStore(draftState, isPane) {
    const isToken = (key) => key.startsWith('token:');
    return {
      get: (key) =>
        draftState.get(key).then((value) => {
          if (isToken(key) && (isPane || value === undefined)) return Office.context.roamingSettings.get(key);
          return value;
        }),
      set(key, value) {
        if (!isToken(key) || !isPane) return draftState.set(key, value);
        return saveToken(key, value).then(() => draftState.set(key, value));
      },
    };
  }

  /** @param {{ isPane: boolean }} options */
  function create({ isPane }) {
    const item = Office.context.mailbox.item;
    let isClosed = false;
    let lastRead = Promise.resolve();

    /** Office.js applies every call to the current message, even through an earlier message's `item`. */
    function call(target, method, ...parameters) {
      if (isClosed) return Promise.reject(new Error('Another message is open'));
      return callOffice(target, method, ...parameters);
    }

    let draftState = memoryStore();
    if (supports('1.11')) draftState = sessionDataStore(item, call);

    /** In older clients, the gateway recognises a reply by its subject alone. */
    function readComposeType() {
      if (!supports('1.10')) return Promise.resolve('newMail');
      return call(item, 'getComposeTypeAsync').then(({ composeType }) => composeType);
    }

    const isReplyOrForward = () => readComposeType().then((type) => type !== 'newMail');

    function isMeetingMessage() {
      if (!supports('1.14')) return Promise.resolve(false);
      return call(item, 'getItemClassAsync').then(
        (itemClass) => /^IPM\.(Schedule\.Meeting|Appointment)/i.test(itemClass),
        () => false
      );
    }

    const read = (field) => call(item[field], 'getAsync');

    /** Outlook on the web allows three simultaneous calls for recipients and the subject. */
    function withRecipients(step) {
      const result = lastRead.then(() => Promise.all(FIELDS.map(read))).then(step);
      lastRead = result.catch(() => {});
      return result;
    }

    const readDraft = () =>
      withRecipients((recipients) =>
        Promise.all([read('from'), read('subject'), isReplyOrForward(), isMeetingMessage()]).then(
          ([from, subject, reply, isInvitation]) => toDraft(from, recipients, subject, reply, isInvitation)
        )
      );

    const editRecipients = (edit) =>
      withRecipients((lists) =>
        toRecipientCalls(lists, edit).reduce(
          (previous, [field, method, list]) => previous.then(() => call(item[field], method, list)),
          Promise.resolve()
        )
      );

    const readField = (name) =>
      call(item.internetHeaders, 'getAsync', [name]).then((headers) =>
        SealgateAddIn.normalizeHeader((headers || {})[name])
      );

    /** Some versions of Outlook cannot remove a header, and others cannot set it again afterwards. */
    const setField = (name, value) => call(item.internetHeaders, 'setAsync', { [name]: value || 'no' });

    const readHeader = () => readField(HEADER);
    const setHeader = (value) => setField(HEADER, value);

    const isEncryptionRequested = () => draftState.get(REQUESTED_KEY).then(Boolean);

    /** The properties are a copy, which another runtime may outdate, so they are loaded for each use. */
    const loadProperties = () => Promise.all([call(item, 'loadCustomPropertiesAsync'), readComposeType()]);

    /**
     * Classic Outlook and Outlook on the web do not share a draft's headers. So the header is also recorded in the draft's
     * custom properties, which stay in the sender's mailbox. Never rejects.
     */
    function recordHeader(header, timeoutMs) {
      const saved = loadProperties().then(([properties, composeType]) => {
        properties.set(RECORD_PROPERTY, JSON.stringify({ header, composeType }));
        return call(properties, 'saveAsync');
      });
      return SealgateAddIn.settleWithin(saved, timeoutMs, null);
    }

    /** Resolves with null if there is none, and with undefined if Outlook cannot say. */
    function readRecordedHeader() {
      const header = loadProperties().then(([properties, composeType]) => {
        const record = JSON.parse(properties.get(RECORD_PROPERTY) || '{}');
        // Classic Outlook gives a forward the properties of the original.
        const isInherited = composeType === 'forward' && record.composeType !== 'forward';
        return (!isInherited && record.header) || null;
      });
      return SealgateAddIn.settleWithin(header, RECORD_TIMEOUT_MS, undefined);
    }

    function setEncryptionRequested(isOn) {
      return draftState
        .set(REQUESTED_KEY, isOn)
        .then(() => draftState.set(RESTORED_KEY, true))
        .then(() => recordHeader((isOn && BUTTON_VALUE) || null, RECORD_TIMEOUT_MS));
    }

    /**
     * A click on Encrypt also resolves the address being typed, which starts a preview in another runtime. The button
     * records its request before it sets the header, so a preview that overwrites the header finds the request here.
     */
    function writeHeader(value) {
      return setHeader(value)
        .then(() => value !== BUTTON_VALUE && isEncryptionRequested())
        .then((isOverwritten) => {
          if (isOverwritten) return setHeader(BUTTON_VALUE);
          // A record that has not been read yet may hold the button.
          return draftState
            .get(RESTORED_KEY)
            .then((isRestored) => isRestored && recordHeader(value, PREVIEW_RECORD_TIMEOUT_MS));
        });
    }

    function applyRecordedHeader(recorded) {
      const requested = SealgateAddIn.isButton(recorded) && draftState.set(REQUESTED_KEY, true);
      return Promise.all([readHeader(), readDraft(), requested]).then(([header, draft]) => {
        const wanted = SealgateAddIn.mergeHeaders(header, recorded, draft);
        if (wanted === header) return 'unchanged';
        return writeHeader(wanted)
          .then(readHeader)
          .then((value) => {
            if (value !== wanted && value !== BUTTON_VALUE) throw new Error('The header was not set');
            return 'restored';
          });
      });
    }

    /**
     * Sets the recorded header, once after the draft was opened. From then on, the session data is the better source.
     *
     * @returns {Promise<'unchanged' | 'restored' | 'failed'>} Never rejects.
     */
    function restoreHeader() {
      const finish = (outcome) =>
        draftState
          .set(RESTORED_KEY, true)
          .catch(() => {})
          .then(() => outcome);
      return draftState
        .get(RESTORED_KEY)
        .catch(() => false)
        .then((isRestored) => {
          if (isRestored) return 'unchanged';
          return readRecordedHeader().then((recorded) => {
            if (recorded === undefined) return 'unchanged';
            if (recorded === null) return finish('unchanged');
            return applyRecordedHeader(recorded).then(finish, () => 'failed');
          });
        });
    }

    return {
      readDraft,
      readHeader,
      writeHeader,
      restoreHeader,
      readCodes: () => readField(CONFIRM_HEADER),
      writeCodes: (value) => setField(CONFIRM_HEADER, value),
      editRecipients,
      draftState,
      profile: profileStore(draftState, isPane),
      isEncryptionRequested,
      setEncryptionRequested,
      callNotifications: (method, ...parameters) => call(item.notificationMessages, method, ...parameters),
      close() {
        isClosed = true;
      },
    };
  }

  return { create, canSetHeaders: () => supports('1.8') };
})();
