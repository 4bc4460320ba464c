/** The core's Adapter (see core/session.js) for one compose window. */
globalThis.SealgateCompose = (() => {
  const { HEADER, CONFIRM_HEADER } = SealgateAddIn;

  const hasName = (header, name) => header.name.toLowerCase() === name.toLowerCase();
  const headerValue = (details, name = HEADER) =>
    details.customHeaders.find((header) => hasName(header, name))?.value ?? null;

  /** @type {Store} */
  const profile = {
    get: async (key) => (await messenger.storage.local.get(key))[key],
    set: (key, value) =>
      value === null ? messenger.storage.local.remove(key) : messenger.storage.local.set({ [key]: value }),
  };

  /** Thunderbird replaces all custom headers at once, and marks the draft as changed, which a preview should not. */
  function setHeader(tabId, details, value, marksAsChanged, name = HEADER) {
    const customHeaders = details.customHeaders.filter((header) => !hasName(header, name));
    if (value !== null) customHeaders.push({ name, value });
    const changes = { customHeaders };
    if (!marksAsChanged && !details.isModified) changes.isModified = false;
    return messenger.compose.setComposeDetails(tabId, changes);
  }

  /** Whether a message with these details keeps what `header` promises. */
  function hasHeader(details, header) {
    const actual = headerValue(details);
    return header === null || actual === header || SealgateAddIn.isButton(actual);
  }

  /**
   * @param {number} tabId
   * @returns {Adapter & { restored: Promise<void>, repairHeader: () => Promise<string | null>, countRepairs: () => number, forgetLists: () => void }}
   */
  function createAdapter(tabId) {
    const state = new Map();
    let hasReferences = false;
    /** The header that the message must carry. Another extension removes it whenever it sets its own headers. */
    let requiredHeader = null;
    let repairs = 0;
    let pendingDetails = null;
    let recipients = null;
    const restored = restoreHeader().catch(console.error);
    let lastStep = restored;

    async function restoreHeader() {
      const saved = await SealgateSavedMessage.read(tabId);
      hasReferences = saved.hasReferences;
      requiredHeader = saved.header;
      if (saved.header === null) return;
      const details = await messenger.compose.getComposeDetails(tabId);
      if (!hasHeader(details, saved.header)) await setHeader(tabId, details, saved.header, false);
    }

    /** Runs steps one at a time, so that a read never takes our own change for another extension's. */
    function withDetails(step) {
      const result = lastStep.then(() => messenger.compose.getComposeDetails(tabId)).then(step);
      lastStep = result.catch(() => {});
      return result;
    }

    /** The draft counts as changed afterwards, because it may have been saved without the header. */
    async function repairHeader(details) {
      if (hasHeader(details, requiredHeader)) {
        requiredHeader = headerValue(details);
        return details;
      }
      repairs += 1;
      await setHeader(tabId, details, requiredHeader, true);
      return messenger.compose.getComposeDetails(tabId);
    }

    /** Reading the details serialises the body, so simultaneous calls share one result. */
    function readDetails() {
      pendingDetails ??= withDetails(repairHeader).finally(() => {
        pendingDetails = null;
      });
      return pendingDetails;
    }

    async function readDraft() {
      const details = await readDetails();
      const entries = JSON.stringify([details.to, details.cc, details.bcc]);
      let current = recipients;
      if (current?.entries !== entries) {
        current = { entries, resolved: await SealgateRecipients.resolve(details) };
        recipients = current;
      }
      return {
        ...current.resolved,
        from: SealgateRecipients.parseMailbox(details.from ?? '').address,
        subject: details.subject,
        reply: hasReferences || ['reply', 'forward'].includes(details.type),
        newsgroups: details.newsgroups,
        isEndToEnd: details.selectedEncryptionTechnology?.encryptBody === true,
      };
    }

    function writeHeader(value) {
      return withDetails(async (details) => {
        const isUserChange = SealgateAddIn.isButton(value) !== SealgateAddIn.isButton(headerValue(details));
        await setHeader(tabId, details, value, isUserChange);
        requiredHeader = value;
      });
    }

    function editRecipients(edit) {
      return withDetails(async (details) =>
        messenger.compose.setComposeDetails(tabId, await SealgateRecipients.applyEdit(details, edit)),
      );
    }

    return {
      readDraft,
      readHeader: async () => headerValue(await readDetails()),
      writeHeader,
      readCodes: async () => headerValue(await readDetails(), CONFIRM_HEADER),
      writeCodes: (value) =>
        withDetails((details) => setHeader(tabId, details, value, false, CONFIRM_HEADER)),
      editRecipients,
      profile,
      draftState: { get: async (key) => state.get(key), set: async (key, value) => state.set(key, value) },
      restored,
      repairHeader: () => withDetails(repairHeader).then(() => requiredHeader),
      countRepairs: () => repairs,
      forgetLists() {
        recipients = null;
      },
    };
  }

  return { createAdapter, hasHeader };
})();
